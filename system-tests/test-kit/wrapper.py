"""Tests of the pytest plugin. suite.py knows which of them must fail."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from confluent_kafka import Producer
from pytest_balsa import CheckFailed, ControlError, Record, cluster


def test_never_hit(balsa):
    with balsa.lose_response("produce", topic="misspelled"):
        pass


def test_own_failure(balsa):
    balsa.hold("commit")
    raise AssertionError("the test's own failure")


def test_reported_rule(balsa):
    balsa.lose_request("fetch")
    with pytest.raises(CheckFailed, match="rule_never_hit") as failure:
        balsa.check(sent=iter([b"unsent"]))
    assert [finding.kind for finding in failure.value.verdict.findings] == ["send_error_ignored", "rule_never_hit"]
    assert "unsent" in failure.value.timeline.read_text()


def test_data(balsa):
    balsa.create_topic("t", 2, configs={"retention.ms": 3_600_000})
    balsa.produce("t", [{"key": b"k", "value": "ü".encode(), "partition": 1}])
    assert balsa.records("t") == [Record(1, 0, "k", "ü")]
    assert balsa.verdict(unique_keys="t", sent={b"k"}).passed
    with pytest.raises(ValueError, match="not UTF-8"):
        balsa.produce("t", [b"\xff"])
    with pytest.raises(ControlError, match="topik"):
        balsa.hold("produce", topik="t")


def test_rules(balsa):
    balsa.create_topic("t")
    producer = Producer({"bootstrap.servers": balsa.kafka, "enable.idempotence": True})
    with balsa.hold("produce") as held:
        producer.produce("t", "held")
        held.wait()
        assert (held.hits, balsa.records("t")) == (1, [])
        held.release()
        producer.flush()
    for add, *arguments in (balsa.delay, "produce", 50), (balsa.kill_broker, "produce"), (balsa.unavailable, "t"):
        with add(*arguments) as rule:
            producer.produce("t", add.__name__)
            rule.wait()
        producer.flush()
    assert len(balsa.records("t")) == 4


def test_faults(balsa):
    balsa.produce("t", ["a"])
    leader = balsa.move_leader("t")
    assert balsa.kill(topic="t") == leader
    balsa.start(leader)
    balsa.resume(balsa.pause(broker=leader))
    balsa.stop(broker=balsa.restart(broker=leader))
    balsa.heal()
    for fault in balsa.move_coordinator, balsa.abort_transaction:
        with pytest.raises(ControlError, match="absent") as failure:
            fault("absent", timeout_ms=0)
        assert failure.value.code == "not_found"
    balsa.check()


def test_attach(balsa, monkeypatch):
    monkeypatch.setenv("BALSA_CONTROL", balsa.control)
    monkeypatch.setenv("BALSA_HOME", "/absent")
    program = "import sys, pytest_balsa\nwith pytest_balsa.cluster() as b: print(b.kafka, 'pytest' in sys.modules)"
    assert subprocess.check_output([sys.executable, "-c", program], text=True).split() == [balsa.kafka, "False"]


def test_start_failure(monkeypatch):
    with pytest.raises(ControlError, match="no.such.option"), cluster(config={"no.such.option": 1}):
        pass
    monkeypatch.setenv("BALSA_HOME", "/absent")
    with pytest.raises(ControlError, match="set BALSA_HOME"), cluster(brokers=2):
        pass


@pytest.mark.skipif("READY" not in os.environ, reason="suite.py kills this test")
@pytest.mark.balsa(processes=os.environ.get("PROCESSES") == "1")
def test_killed(balsa):
    balsa.pause(broker=1)
    rule = balsa.hold("produce")
    Path(os.environ["READY"]).write_text(f"{balsa.control}\n")
    rule.wait()
