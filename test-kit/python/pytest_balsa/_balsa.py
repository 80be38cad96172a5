import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Literal, NamedTuple

from ._control import Control, connect

Operation = Literal[
    "produce", "fetch", "commit", "join", "heartbeat", "end_transaction", "metadata", "receive", "acknowledge"
]
Text = str | bytes
Field = str | int | bool | None


class Record(NamedTuple):
    partition: int
    offset: int
    key: str | None
    value: str | None


class Finding(NamedTuple):
    kind: str
    client: str
    topic: str
    message: str
    fault: str
    remedy: str
    # "count" is a method of every tuple.
    record_count: int


class Verdict(NamedTuple):
    passed: bool
    records_checked: int
    report: str
    findings: list[Finding]


class CheckFailed(AssertionError):
    """The verdict has findings."""

    def __init__(self, verdict: Verdict, timeline: Path) -> None:
        super().__init__(f"{verdict.report.rstrip()}\ntimeline: {timeline}")
        self.verdict = verdict
        self.timeline = timeline


class Rule:
    """Disturbs matching requests until it is removed, which the end of a with block does."""

    def __init__(self, control: Control, status: Mapping[str, Any]) -> None:
        self._control = control
        self._path = f"/rules/{status['id']}"

    @property
    def hits(self) -> int:
        return int(self._control.call("GET", self._path)["hits"])

    def wait(self, hits: int = 1, *, timeout_ms: int | None = None) -> None:
        """Waits until the rule has hit this often."""
        self._control.call("POST", f"{self._path}/wait", hits=hits, timeout_ms=timeout_ms)

    def release(self) -> None:
        """Lets the held requests continue."""
        self._control.call("POST", f"{self._path}/release")

    def drop(self) -> None:
        """Closes the connections of the held requests."""
        self._control.call("POST", f"{self._path}/release", drop=True)

    def remove(self) -> None:
        """Ends the rule, releases its requests, and waits for the broker faults that it has started."""
        self._control.call("DELETE", self._path)

    def __enter__(self) -> "Rule":
        return self

    def __exit__(self, *_: object) -> None:
        self.remove()


def _listed(values: object) -> object:
    return [values] if isinstance(values, (str, bytes, Mapping)) else values


class Balsa:
    """One test's use of a cluster, which starts with a reset. docs/reference/test-cluster.md describes each call.

    The filters of a rule are client_id, topic, group, transactional_id, skip, times and applied. A target is broker,
    topic with an optional partition, group or transactional_id.

    Attributes:
        kafka: bootstrap.servers for Kafka clients.
        grpc: the same for Balsa's clients.
        control: the address of the control API.
    """

    def __init__(self, control: Control, name: str, reports: str | os.PathLike[str] | None) -> None:
        self._control = control
        directory = Path(reports or os.environ.get("BALSA_REPORTS") or "balsa-reports").absolute()
        self._timeline = directory / (re.sub(r"[^\w.-]+", "-", name, flags=re.ASCII).strip("-")[-200:] + ".html")
        self._reported: set[str] = set()
        self.reset()
        addresses = control.call("GET", "/cluster")
        self.kafka: str = addresses["kafka"]
        self.grpc: str = addresses["grpc"]
        self.control = control.url

    def create_topic(
        self,
        name: str,
        partitions: int = 1,
        *,
        replication_factor: int | None = None,
        configs: Mapping[str, Field] | None = None,
    ) -> None:
        self._control.call(
            "POST", "/topics", name=name, partitions=partitions, replication_factor=replication_factor, configs=configs
        )

    def produce(self, topic: str, records: Iterable[Text | Mapping[str, Text | int | None]]) -> None:
        """Writes values, or dicts with key, value and partition. Creates the topic if necessary."""
        self._control.call("POST", "/records", topic=topic, records=_listed(records))

    def records(self, topic: str) -> list[Record]:
        """Returns the committed records."""
        records = self._control.call("GET", "/records", topic=topic)["records"]
        return [Record(*map(record.get, Record._fields)) for record in records]

    def drain(self, group: str, topics: Iterable[str] | None = None, *, timeout_ms: int | None = None) -> None:
        """Waits until the group has committed all records."""
        self._control.call("POST", "/drain", group=group, topics=_listed(topics), timeout_ms=timeout_ms)

    def lose_request(self, on: Operation, **filters: Field) -> Rule:
        """Closes the connection before a request takes effect."""
        return self._rule("lose_request", on, **filters)

    def lose_response(self, on: Operation, **filters: Field) -> Rule:
        """Closes the connection after a request has taken effect."""
        return self._rule("lose_response", on, **filters)

    def error(self, on: Operation, error: str, **filters: Field) -> Rule:
        """Responds with a Kafka error or a Balsa reason."""
        return self._rule("error", on, error=error, **filters)

    def delay(self, on: Operation, ms: int, **filters: Field) -> Rule:
        """Delays a response, or with applied=False a request."""
        return self._rule("delay", on, ms=ms, **filters)

    def hold(self, on: Operation, **filters: Field) -> Rule:
        """Holds a request, or with applied=True its response, until the rule releases it."""
        return self._rule("hold", on, **filters)

    def kill_broker(self, on: Operation, **filters: Field) -> Rule:
        """Kills the broker that receives a request."""
        return self._rule("kill_broker", on, **filters)

    def lose_unreplicated(self, topic: str) -> Rule:
        """Replaces the leader after it has appended the topic's next write, and before it has replicated it."""
        return Rule(self._control, self._fault("lose_unreplicated", topic=topic))

    def unavailable(self, topic: str, ms: int | None = None) -> Rule:
        """Fails all writes and reads of the topic as if it had no leader."""
        return Rule(self._control, self._fault("unavailable", topic=topic, ms=ms))

    def kill(self, **target: Field) -> int:
        """Ends a broker abruptly, and returns its id."""
        return int(self._fault("kill", **target)["broker"])

    def stop(self, **target: Field) -> int:
        """Ends a broker gracefully, and returns its id."""
        return int(self._fault("stop", **target)["broker"])

    def pause(self, **target: Field) -> int:
        """Freezes a broker, and returns its id."""
        return int(self._fault("pause", **target)["broker"])

    def restart(self, **target: Field) -> int:
        """Kills a broker and starts it again, and returns its id."""
        return int(self._fault("restart", **target)["broker"])

    def start(self, broker: int) -> None:
        self._fault("start", broker=broker)

    def resume(self, broker: int) -> None:
        self._fault("resume", broker=broker)

    def rolling_restart(self) -> None:
        self._fault("rolling_restart")

    def move_leader(self, topic: str, partition: int = 0, *, to: int | None = None) -> int:
        """Returns the new leader."""
        return int(self._fault("move_leader", topic=topic, partition=partition, to=to)["broker"])

    def move_coordinator(self, group: str, *, to: int | None = None, timeout_ms: int | None = None) -> int:
        """Returns the new coordinator."""
        return int(self._fault("move_coordinator", group=group, to=to, timeout_ms=timeout_ms)["broker"])

    def rebalance(self, group: str, *, wait: bool = True, timeout_ms: int | None = None) -> None:
        """Makes every member revoke all of its partitions. The members must poll meanwhile."""
        self._fault("rebalance", group=group, wait=wait, timeout_ms=timeout_ms)

    def expire_session(self, group: str, member: str | None = None, *, timeout_ms: int | None = None) -> list[str]:
        """Removes all members, or those with this member, client or instance id. Returns their member ids."""
        return list(self._fault("expire_session", group=group, member=member, timeout_ms=timeout_ms)["members"])

    def abort_transaction(self, transactional_id: str, *, timeout_ms: int | None = None) -> None:
        self._fault("abort_transaction", transactional_id=transactional_id, timeout_ms=timeout_ms)

    def heal(self) -> None:
        """Ends all faults, starts the brokers that are down, and waits for full replication."""
        self._control.call("POST", "/heal")

    def reset(self) -> None:
        """Heals, and deletes all topics, groups, rules and evidence."""
        self._control.call("POST", "/reset")

    def verdict(self, **expectations: Any) -> Verdict:
        """Takes the arguments of check, and returns the findings instead of raising them."""
        verdict = self._control.call("POST", "/verdict", **self._expectations(**expectations))
        findings = [Finding(*(each[name] for name in (*Finding._fields[:-1], "count"))) for each in verdict["findings"]]
        return Verdict(verdict["passed"], verdict["records_checked"], verdict["report"], findings)

    def check(
        self,
        *,
        processed: Iterable[Text | Mapping[str, str | int]] | None = None,
        group: str | None = None,
        sent: Iterable[Text] | None = None,
        unique_keys: Iterable[str] | None = None,
        exactly_once: bool = False,
    ) -> None:
        """Raises CheckFailed, and writes a timeline, if records were lost, duplicated or skipped.

        Args:
            processed: what the application has processed, once per time: keys, values, or dicts with topic,
                partition and offset.
            group: the group that has processed them, if there are several.
            sent: the keys or values that the application has reported as written.
            unique_keys: topics in which no key may occur twice.
            exactly_once: no record may be processed twice, even after a crash.
        """
        __tracebackhide__ = True
        expectations = self._expectations(
            processed=processed, group=group, sent=sent, unique_keys=unique_keys, exactly_once=exactly_once
        )
        verdict = self.verdict(**expectations)
        if not verdict.passed:
            self._reported.update(_rule_of(each.message) for each in verdict.findings if each.kind == "rule_never_hit")
            self._timeline.parent.mkdir(parents=True, exist_ok=True)
            self._timeline.write_text(self._control.call("POST", "/timeline", **expectations), encoding="utf-8")
            raise CheckFailed(verdict, self._timeline)

    def check_rules(self) -> None:
        """Fails if a rule never hit, unless check has reported it. This runs after each test."""
        __tracebackhide__ = True
        never_hit = self._control.call("GET", "/rules")["never_hit"]
        if unreported := [message for message in never_hit if _rule_of(message) not in self._reported]:
            remedy = "correct the rule's filter, or keep the rule until the application has sent the request"
            raise AssertionError("\n".join(f"rule_never_hit: {each}\n  fix:    {remedy}" for each in unreported))

    @staticmethod
    def _expectations(**expectations: Any) -> dict[str, Any]:
        # An iterator becomes a list, since check sends the expectations twice.
        return {
            name: list(value) if isinstance(value, Iterator) else value if name == "group" else _listed(value)
            for name, value in expectations.items()
            if value is not False
        }

    def _rule(self, do: str, on: Operation, **fields: Field) -> Rule:
        return Rule(self._control, self._control.call("POST", "/rules", do=do, on=on, **fields))

    def _fault(self, do: str, **fields: Field) -> Any:
        return self._control.call("POST", "/faults", do=do, **fields)


def _rule_of(message: str) -> str:
    """The rest of the message lists requests, and so changes while the application runs."""
    return message.partition(" never hit")[0]


def begin(
    name: str,
    *,
    brokers: int = 3,
    processes: bool = False,
    config: Mapping[str, object] | None = None,
    reports: str | os.PathLike[str] | None = None,
) -> Balsa:
    return Balsa(connect(brokers, processes, config or {}), name, reports)


@contextmanager
def cluster(name: str = "timeline", **options: Any) -> Iterator[Balsa]:
    """Runs one test without pytest. name names its timeline; the options are brokers, processes, config and reports."""
    balsa = begin(name, **options)
    yield balsa
    balsa.check_rules()
