import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Literal, NamedTuple

from ._control import Control, ControlError, connect
from ._rule import Field, Rule
from ._service import Service, Word

Operation = Literal[
    "produce", "fetch", "commit", "join", "heartbeat", "end_transaction", "metadata", "receive", "acknowledge"
]
Text = str | bytes
Processed = Iterable[Text | int | Mapping[str, str | int]]

# Ends the repetition of a verdict for an application that never stops processing.
_MAX_VERDICTS = 3


class Record(NamedTuple):
    partition: int
    offset: int
    key: str | None
    value: str | None
    headers: dict[str, str]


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
    # The findings of allowed kinds.
    allowed: list[Finding]
    # How often records were processed beyond the first time.
    repeats: int


class CheckFailed(AssertionError):
    """The verdict has findings."""

    def __init__(self, verdict: Verdict, timeline: Path, services: str = "") -> None:
        super().__init__(f"{verdict.report.rstrip()}\ntimeline: {timeline}{services}")
        self.verdict = verdict
        self.timeline = timeline


def _listed(values: Any) -> Any:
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
        self._services: list[Service] = []
        self.reset()
        addresses = control.call("GET", "/cluster")
        self.kafka: str = addresses["kafka"]
        self.grpc: str = addresses["grpc"]
        self.control = control.url

    def service(
        self,
        command: Sequence[Word],
        *,
        group: str | None = None,
        member: str | None = None,
        env: Mapping[str, str] | None = None,
        cwd: Word | None = None,
    ) -> Service:
        """Returns a program under test, which has not started yet. It gets the same environment as under balsa test.

        Args:
            command: the program and its arguments, in which {kafka} and {grpc} stand for the addresses.
            group: its consumer group. A kill then ends its session, so that no successor has to wait for that.
            member: its client id or instance id. Without it, a kill ends the sessions of the whole group.
            env: further environment variables.
            cwd: its working directory.
        """
        self._services.append(Service(self, command, group, member, env or {}, cwd))
        return self._services[-1]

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

    def produce(self, topic: str, records: Iterable[Text | Mapping[str, object]]) -> None:
        """Writes values, or dicts with key, value, headers and partition. Creates the topic if necessary."""
        self._control.call("POST", "/records", topic=topic, records=_listed(records))

    def records(self, topic: str) -> list[Record]:
        """Returns the committed records."""
        records = self._control.call("GET", "/records", topic=topic)["records"]
        return [Record._make(map(record.get, Record._fields)) for record in records]

    def drain(self, group: str, topics: Iterable[str] | None = None, *, timeout_ms: int | None = None) -> None:
        """Waits until the group has committed all records."""
        __tracebackhide__ = True
        try:
            self._control.call("POST", "/drain", group=group, topics=_listed(topics), timeout_ms=timeout_ms)
        except ControlError as error:
            raise ControlError(f"{error}{self._summary()}", error.code) from None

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
        return self._verdict(**expectations)[0]

    def check(
        self,
        *,
        processed: Processed | Callable[[], Processed] | None = None,
        group: str | None = None,
        sent: Iterable[Text | int] | None = None,
        id: str | None = None,
        unique_keys: Iterable[str] | None = None,
        exactly_once: bool = False,
        allow: Iterable[str] | None = None,
        stall_timeout_ms: int | None = None,
    ) -> None:
        """Raises CheckFailed, and writes a timeline, if records were lost, duplicated, reordered or left waiting.

        With processed or group, it waits until the groups have caught up or have stalled.

        Args:
            processed: what the application has processed, once per time: keys, values, ids, or dicts with topic,
                partition and offset. While the application runs, pass a function that returns them.
            group: the group that has processed them, if there are several.
            sent: the keys, values or ids that the application has reported as written.
            id: where a record has its id: a JSON pointer into the value, such as "/order/id", or "header:NAME".
            unique_keys: topics in which no key may occur twice.
            exactly_once: no record may be processed twice, even after a crash.
            allow: the kinds of findings that do not fail, such as "duplicated".
            stall_timeout_ms: the time without progress after which a group has stalled. The default is 30,000.
        """
        __tracebackhide__ = True
        verdict, fields = self._verdict(
            processed=processed,
            group=group,
            sent=sent,
            id=id,
            unique_keys=unique_keys,
            exactly_once=exactly_once,
            allow=allow,
            stall_timeout_ms=stall_timeout_ms,
        )
        if not verdict.passed:
            self._reported.update(_rule_of(each.message) for each in verdict.findings if each.kind == "rule_never_hit")
            self._timeline.parent.mkdir(parents=True, exist_ok=True)
            # The verdict has waited already.
            page = self._control.call("POST", "/timeline", **{**fields, "stall_timeout_ms": 0})
            self._timeline.write_text(page, encoding="utf-8")
            raise CheckFailed(verdict, self._timeline, self._summary())

    def check_rules(self) -> None:
        """Fails if a rule never hit, unless check has reported it. This runs after each test."""
        __tracebackhide__ = True
        never_hit = self._control.call("GET", "/rules")["never_hit"]
        if unreported := [message for message in never_hit if _rule_of(message) not in self._reported]:
            remedy = "correct the rule's filter, or keep the rule until the application has sent the request"
            raise AssertionError("\n".join(f"rule_never_hit: {each}\n  fix:    {remedy}" for each in unreported))

    def _check_end(self) -> None:
        """Runs after a test that has passed."""
        __tracebackhide__ = True
        for service in self._services:
            service._check_exit()
        self.check_rules()

    def _close(self) -> None:
        while self._services:
            self._services.pop()._close()

    def _summary(self) -> str:
        return "".join(service._summary() for service in self._services)

    def _verdict(self, **given: Any) -> tuple[Verdict, dict[str, Any]]:
        """Also returns the fields of the request."""
        fields = {name: value for name, value in given.items() if value is not False}
        read = fields.get("processed")
        if callable(read):
            fields["processed"] = read()
        for name in "processed", "sent", "unique_keys", "allow":
            if fields.get(name) is not None:
                # An iterator becomes a list, since check sends the fields again.
                fields[name] = list(_listed(fields[name]))
        body = self._control.call("POST", "/verdict", **fields)
        for _ in range(1, _MAX_VERDICTS):
            # A verdict is out of date if the application has processed more meanwhile.
            if not callable(read) or len(latest := list(read())) == len(fields["processed"]):
                break
            fields["processed"] = latest
            body = self._control.call("POST", "/verdict", **fields)
        findings, allowed = _findings(body["findings"]), _findings(body["allowed"])
        verdict = Verdict(body["passed"], body["records_checked"], body["report"], findings, allowed, body["repeats"])
        return verdict, fields

    def _rule(self, do: str, on: Operation, **fields: Field) -> Rule:
        return Rule(self._control, self._control.call("POST", "/rules", do=do, on=on, **fields), do=do, **fields)

    def _fault(self, do: str, **fields: Field) -> Any:
        return self._control.call("POST", "/faults", do=do, **fields)


def _findings(findings: Iterable[Mapping[str, Any]]) -> list[Finding]:
    return [Finding(*(each[name] for name in (*Finding._fields[:-1], "count"))) for each in findings]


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
    try:
        yield balsa
        balsa._check_end()
    finally:
        balsa._close()
