import logging
import threading
import time
import uuid
from collections.abc import Callable, Collection
from dataclasses import dataclass, field

from ._cluster import Cluster
from ._errors import AttemptError, BalsaError
from ._records import TopicPartition
from .v1 import group_pb2

log = logging.getLogger("balsa")

_LEAVE_TIMEOUT = 5.0


@dataclass(frozen=True)
class Membership:
    """One epoch of a member. assignment maps each partition to its topic id."""

    member_id: str = field(default_factory=lambda: str(uuid.uuid4()))
    epoch: int = 0
    assignment: dict[TopicPartition, str] = field(default_factory=dict)


@dataclass(frozen=True)
class GroupOptions:
    group: str
    client_id: str
    assignor: str
    session_timeout: float
    heartbeat_interval: float
    max_poll_interval: float


def _millis(seconds: float) -> int:
    return int(min(seconds * 1000, 2**31 - 1))


class Member:
    """The heartbeat thread of one subscription. See docs/reference/group-protocol.md.

    The application thread takes the latest membership with acquire, and confirms revocations with release.
    """

    def __init__(
        self, cluster: Cluster, options: GroupOptions, topics: Collection[str], on_change: Callable[[], None]
    ) -> None:
        self._cluster = cluster
        self._options = options
        self._topics = sorted(topics)
        self._on_change = on_change
        self._wake = threading.Event()
        # Guards the fields below. The application may be reading every partition in _owned.
        self._lock = threading.Lock()
        self._latest = Membership()
        self._owned: set[tuple[TopicPartition, str]] = set()
        self._released = False
        self._poll_deadline = 0.0
        self._session_deadline = 0.0
        self._error: Exception | None = None
        self._closed = False
        self._thread = threading.Thread(target=self._run, name="balsa-heartbeat", daemon=True)
        self._thread.start()

    @property
    def in_session(self) -> bool:
        """False if the coordinator may have removed this member."""
        return time.monotonic() < self._session_deadline

    def continues(self, membership: Membership | None) -> bool:
        """False if this member has left or rejoined the group since that membership."""
        return membership is not None and membership.member_id == self._latest.member_id

    def acquire(self, previous: Membership | None) -> Membership:
        """Marks the application as alive, and returns the latest membership. Raises a failure to join."""
        with self._lock:
            error, self._error = self._error, None
            if error:
                raise error
            now = time.monotonic()
            was_idle, self._poll_deadline = now >= self._poll_deadline, now + self._options.max_poll_interval
            if was_idle:
                self._wake.set()
            if self._latest is not previous:
                self._owned.update(self._latest.assignment.items())
            return self._latest

    def release(self, membership: Membership) -> None:
        """Confirms that the application reads no partitions beyond this membership's."""
        with self._lock:
            if membership.member_id == self._latest.member_id and self._owned.difference(membership.assignment.items()):
                self._owned = set(membership.assignment.items())
                self._released = True
                self._wake.set()

    def close(self) -> None:
        self._closed = True
        self._wake.set()
        self._thread.join()

    def _run(self) -> None:
        coordinator, is_retry = "", False
        while not self._closed:
            self._wake.clear()
            if time.monotonic() >= self._poll_deadline:
                if self._latest.epoch:
                    log.warning("Leaving group %s: poll was not called within max_poll_interval", self._options.group)
                    self._leave("max_poll_interval was exceeded")
                self._wake.wait(1)
                continue
            try:
                self._heartbeat(coordinator, is_retry)
                is_retry = False
            except BalsaError as error:
                is_retry = True
                coordinator = error.leader if isinstance(error, AttemptError) and error.leader != coordinator else ""
                self._handle(error)
            except Exception as error:
                self._fail(error)
        if self._poll_deadline:
            self._leave("closed by the application")

    def _handle(self, error: BalsaError) -> None:
        if isinstance(error, AttemptError) and error.retriable:
            time.sleep(error.backoff)
        elif error.reason in ("UNKNOWN_MEMBER", "FENCED_MEMBER_EPOCH"):
            log.warning("Rejoining group %s: %s", self._options.group, error)
            self._reset()
        else:
            self._fail(error)

    def _fail(self, error: Exception) -> None:
        """Heartbeats resume when the application has seen the error and polls again."""
        with self._lock:
            self._error, self._poll_deadline = error, 0.0
        self._reset()

    def _heartbeat(self, coordinator: str, is_retry: bool) -> None:
        if not self._cluster.id:
            cluster = self._cluster
            cluster.progress.stalled([f"group {self._options.group}"], cluster.via(""), cluster.last_error)
            self._wake.wait(0.02)
            return
        options = self._options
        request = group_pb2.GroupHeartbeatRequest(
            group=options.group,
            client_id=options.client_id,
            assignor=options.assignor,
            session_timeout_ms=_millis(options.session_timeout),
            heartbeat_interval_ms=_millis(options.heartbeat_interval),
            rebalance_timeout_ms=_millis(options.max_poll_interval),
        )
        with self._lock:
            current, self._released = self._latest, False
            if current.epoch == 0:
                request.subscription.topics.extend(self._topics)
            elif self._owned.issubset(current.assignment.items()):
                request.owned.CopyFrom(_partition_list(self._owned))
        # Two long polls must fit into a session, which is counted from when the earlier one was sent.
        hold = min(options.heartbeat_interval, options.session_timeout / 3, 30)
        if is_retry:
            # The failure may have used up most of the session.
            hold = 0
        request.member_id, request.member_epoch, request.max_wait_ms = current.member_id, current.epoch, _millis(hold)
        sent = time.monotonic()
        timeout = hold + min(options.session_timeout / 3, 10)
        call = self._cluster.start(request, group_pb2.GroupHeartbeatResponse, coordinator, timeout, self._wake.set)
        while not call.done():
            if self._released or self._closed:
                call.cancel()
                return
            self._wake.wait()
            self._wake.clear()
        response = self._cluster.finish(call)
        with self._lock:
            self._session_deadline = sent + response.session_timeout_ms / 1000
            if response.member_epoch != current.epoch:
                assignment = {
                    TopicPartition(topic.topic, partition): topic.topic_id
                    for topic in response.assignment.topics
                    for partition in topic.partitions
                }
                self._latest = Membership(current.member_id, response.member_epoch, assignment)
        self._on_change()

    def _reset(self) -> Membership:
        with self._lock:
            previous, self._latest, self._owned, self._session_deadline = self._latest, Membership(), set(), 0.0
        self._on_change()
        return previous

    def _leave(self, cause: str) -> None:
        last = self._reset()
        request = group_pb2.LeaveGroupRequest(
            group=self._options.group, member_id=last.member_id, member_epoch=last.epoch, cause=cause
        )
        try:
            self._cluster.request(request, group_pb2.LeaveGroupResponse, _LEAVE_TIMEOUT)
        except BalsaError as error:
            if error.reason not in ("UNKNOWN_MEMBER", "UNKNOWN_GROUP"):
                log.warning("Cannot leave group %s; the session will expire instead: %s", self._options.group, error)


def _partition_list(owned: Collection[tuple[TopicPartition, str]]) -> group_pb2.GroupPartitionsList:
    topics: dict[str, group_pb2.GroupPartitions] = {}
    for (topic, partition), topic_id in sorted(owned):
        entry = topics.setdefault(topic_id, group_pb2.GroupPartitions(topic=topic, topic_id=topic_id))
        entry.partitions.append(partition)
    return group_pb2.GroupPartitionsList(topics=topics.values())
