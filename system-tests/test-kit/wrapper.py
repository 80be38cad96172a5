"""Tests of the pytest plugin. suite.py knows which of them must fail."""

import os
import subprocess
import sys
import time
from pathlib import Path

import pytest
from confluent_kafka import Producer
from pytest_balsa import CheckFailed, ControlError, Record, ServiceFailed, cluster

SERVICE = [Path(__file__).with_name("service"), "{kafka} {grpc}"]
BILLING = [sys.executable, Path(__file__).parents[2] / "examples/testing/python/billing.py"]


def await_state(pid, states):
    """A process that is gone counts as a zombie."""
    deadline = time.monotonic() + 30
    while (subprocess.getoutput(f"ps -o state= -p {pid}") or "Z") not in states:
        assert time.monotonic() < deadline, f"process {pid} is not in one of the states {states}"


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
    balsa.produce("t", [{"key": b"k", "value": "ü".encode(), "headers": {"h": b"v"}, "partition": 1}])
    assert balsa.records("t") == [Record(1, 0, "k", "ü", {"h": "v"})]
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


def test_service(balsa):
    service = balsa.service(SERVICE).start()
    service.wait_for("ready")
    *addresses, child = service.sent()
    assert addresses == [f"{balsa.kafka} {balsa.grpc}", balsa.kafka, balsa.kafka, balsa.grpc]
    assert service.processed() == ["ready"]
    service.freeze()
    await_state(child, "T")
    service.resume()
    await_state(child, "RS")
    with pytest.raises(ServiceFailed, match="(?s)no request for hold on commit.*last words"):
        service.crash_at(balsa.hold("commit"), timeout_ms=0)
    with pytest.raises(CheckFailed, match="(?s)rule_never_hit.*last words"):
        balsa.check()
    service.freeze()
    assert service.stop() == 3
    assert service.output().endswith("child has stopped\n")


def test_service_end():
    with cluster() as balsa:
        stopped, killed, left = [balsa.service(SERVICE, group="g", env={"STUBBORN": "1"}).start() for _ in range(3)]
        children = [service.wait_for("ready") or service.sent()[-1] for service in (stopped, killed, left)]
        with pytest.raises(ServiceFailed, match="(?s)100 ms of SIGTERM, and was killed.*last words"):
            stopped.stop(timeout_ms=100)
        killed.kill()
        for child in children[:2]:
            await_state(child, "Z")
        with pytest.raises(ServiceFailed, match="(?s)code 127.*not found"):
            balsa.service(["no-such-program"]).start().wait_for("ready")
        assert balsa.service(["sh", "-c", '[ "$PWD" = / ] && exit 4'], cwd="/").start().wait() == 4
    await_state(children[2], "Z")


def test_service_died(balsa):
    service = balsa.service(["sh", "-c", "exit 5"]).start()
    while service.running:
        time.sleep(0.01)


def test_expectations(balsa):
    balsa.produce("orders", [{"value": f'{{"order": {{"id": {n}}}}}', "headers": {"id": f"h{n}"}} for n in (1, 2)])
    billing = balsa.service(BILLING, group="billing", member="billing", env={"FIXED": "1"}).start()
    balsa.drain("billing", "orders")
    balsa.check(processed=billing.processed)
    balsa.check(processed=["h1", "h2"], id="header:id")
    verdict = balsa.verdict(processed=[1, 1, 2], id="/order/id", exactly_once=True, allow="processed_twice")
    assert (verdict.passed, verdict.repeats, [each.kind for each in verdict.allowed]) == (True, 1, ["processed_twice"])
    billing.freeze()
    balsa.produce("orders", ["late"])
    assert [each.kind for each in balsa.verdict(group="billing", stall_timeout_ms=500).findings] == ["stalled"]
    billing.kill()
    with pytest.raises(ControlError, match="has no member"):
        balsa.expire_session("billing", timeout_ms=0)
    balsa.check(processed=billing.start().processed)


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
    balsa.service(SERVICE, env={"STUBBORN": "1"}).start().wait_for("ready")
    balsa.pause(broker=1)
    rule = balsa.hold("produce")
    Path(os.environ["READY"]).write_text(f"{balsa.control}\n")
    rule.wait()
