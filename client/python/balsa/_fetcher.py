import contextlib
import itertools
import logging
import math
import time
from collections import defaultdict, deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Literal, NamedTuple

from ._call import Call, Response
from ._cluster import Cluster
from ._errors import AttemptError, BalsaError, of_partition
from ._fetch_session import MAX_SESSION_PARTITIONS, FetchSession, Route
from ._records import ConsumerRecord, TopicPartition, decode, target
from ._window import REQUEST_TIMEOUT
from .v1 import common_pb2, fetch_pb2, offset_pb2

OffsetReset = Literal["earliest", "latest", "none"]
log = logging.getLogger("balsa")

_MAX_FORMER_POSITIONS = 10_000
_MAX_PARTITIONS = 1_000
_MAX_BYTES = 3 << 20
_MAX_WAIT_MS = 500
_CLOSE_TIMEOUT = 0.5
# The leader is asked again after this time, since the placement may have changed.
_FOLLOWER_SECONDS = 300.0
# The leader may keep naming a follower that this client cannot use, so requests omit the rack for this time.
_LEADER_ONLY_SECONDS = 30.0


class _Replica(NamedTuple):
    """A temporary choice of the follower at this address, or of the leader if it is empty."""

    follower: str
    until: float


@dataclass(eq=False)
class Cursor:
    """The read state of one assigned partition. A seek replaces it, which voids the requests in flight for it."""

    partition: TopicPartition
    # The topic that the position belongs to; empty until the metadata is known.
    topic_id: str = ""
    # The offset of the next record to return.
    position: int | None = None
    # The offset of the first record that was returned but may not have been processed.
    unprocessed: int | None = None
    # Where to start if there is no position; None for the committed offset.
    reset: OffsetReset | None = None
    paused: bool = False
    buffer: deque[common_pb2.Record] = field(default_factory=deque)
    # The position after the buffer, which also passes aborted records.
    next_offset: int = 0
    # Where the last reset led. It stands in for a missing committed offset, so that a rewind skips no records.
    reset_offset: int | None = None
    busy: bool = False
    retry_at: float = 0.0
    error: BalsaError | None = None
    # Partitions with a lower rank come first in a fetch, so that each gets its share of a full response.
    rank: int = 0
    replica: _Replica | None = None
    # The address to which the latest request went.
    broker: str = ""


@dataclass(eq=False)
class _Request:
    call: Call[Any]
    cursors: list[Cursor]
    handle: Callable[[Any], None]
    fail: Callable[[AttemptError], None]
    leader: str


class Fetcher:
    """Finds positions and prefetches records. Never blocks; used only by the application thread."""

    def __init__(
        self,
        cluster: Cluster,
        group: str | None,
        auto_reset: OffsetReset,
        isolation: "common_pb2.IsolationLevel",
        rack: str,
        on_response: Callable[[], None],
    ) -> None:
        self.cursors: dict[TopicPartition, Cursor] = {}
        # The cursors that may have unprocessed records.
        self.returned: set[Cursor] = set()
        # The cursors outside the sessions. The others only wait for records, so polls do not visit them.
        self._active: dict[TopicPartition, Cursor] = {}
        # The topic id and position at which the consumer left partitions, since committed offsets name no topic id.
        self._former: dict[TopicPartition, tuple[str, int]] = {}
        self._sessions: dict[Route, FetchSession] = {}
        self._rack = "" if cluster.single_address else rack
        self._cluster = cluster
        self._group = group
        self._auto_reset = auto_reset
        self._isolation = isolation
        self._on_response = on_response
        self._requests: list[_Request] = []
        self._ranks = itertools.count(1)

    def put(self, cursor: Cursor) -> None:
        """Adds or replaces the cursor of a partition."""
        self._detach(cursor.partition)
        self.cursors[cursor.partition] = self._active[cursor.partition] = cursor

    def drop(self, partition: TopicPartition) -> None:
        self._detach(partition)
        self._active.pop(partition, None)
        self._remember(self.cursors.pop(partition))

    def check_commit(self, partition: TopicPartition, offset: int) -> None:
        """Raises if the consumer has reached this offset only in a deleted topic of the same name."""
        topic_id, position = self._former.get(partition, ("", 0))
        cursor = self.cursors.get(partition)
        if cursor and cursor.topic_id not in ("", topic_id) and (cursor.position or 0) < offset <= position:
            raise BalsaError(
                "UNKNOWN_TOPIC",
                f"the topic of {cursor.partition} was deleted and created again, and offset {offset} would skip its"
                " new records; discard the offset, or seek to it first",
            )

    def close(self) -> None:
        """Tells the brokers to drop the sessions. They also evict unused ones, so failures do not matter."""
        calls = []
        for route, session in self._sessions.items():
            if session.id and not self._cluster.is_forwarded(route.endpoint):
                closing = fetch_pb2.FetchSession(id=session.id, epoch=-1)
                request = fetch_pb2.FetchRequest(session=closing, no_forward=True, isolation_level=self._isolation)
                calls.append(self._cluster.start(request, fetch_pb2.FetchResponse, route.endpoint, _CLOSE_TIMEOUT))
        for call in calls:
            with contextlib.suppress(AttemptError):
                call.result()

    def advance(self, manual: bool) -> None:
        """Handles the responses that have arrived, and sends the next requests."""
        try:
            self._advance(manual)
        except BaseException:
            # A KeyboardInterrupt can leave a session half updated. Starting over from the positions is always safe.
            self._requests.clear()
            for session in self._sessions.values():
                session.reset()
            for cursor in self.cursors.values():
                cursor.busy = False
            self._active = dict(self.cursors)
            raise

    def _advance(self, manual: bool) -> None:
        for request in [request for request in self._requests if request.call.done()]:
            self._requests.remove(request)
            for cursor in request.cursors:
                cursor.busy = False
            try:
                request.handle(self._cluster.finish(request.call))
            except AttemptError as error:
                request.fail(error)
        now = time.monotonic()
        idle = [
            cursor
            for cursor in list(self._active.values())
            if self._matches_metadata(cursor, manual) and not (cursor.busy or cursor.error or cursor.retry_at > now)
        ]
        self._find_positions([cursor for cursor in idle if cursor.position is None])
        self._fetch([cursor for cursor in idle if cursor.position is not None and not (cursor.buffer or cursor.paused)])

    def take(self, limit: int) -> list[ConsumerRecord]:
        """Returns buffered records and advances the positions. Raises a partition's error before it moves any."""
        records: list[ConsumerRecord] = []
        active = [cursor for cursor in self._active.values() if not cursor.paused]
        for cursor in active:
            if cursor.error:
                self.raise_error(cursor)
        for cursor in sorted((cursor for cursor in active if cursor.buffer), key=lambda cursor: cursor.rank):
            while cursor.buffer and len(records) < limit:
                if cursor.unprocessed is None:
                    self.returned.add(cursor)
                    cursor.unprocessed = cursor.buffer[0].offset
                records.append(decode(cursor.partition, cursor.buffer.popleft()))
                cursor.position = records[-1].offset + 1 if cursor.buffer else cursor.next_offset
        return records

    def raise_error(self, cursor: Cursor) -> None:
        error, cursor.error = cursor.error, None
        if error:
            cursor.retry_at = time.monotonic() + 0.1
            raise BalsaError(error.reason, f"{cursor.partition}: {error.message}")

    def _detach(self, partition: TopicPartition) -> None:
        if old := self.cursors.get(partition):
            self.returned.discard(old)
        for session in self._sessions.values():
            if partition in session.members:
                session.remove(partition)

    def _remember(self, cursor: Cursor) -> None:
        if cursor.topic_id and cursor.position:
            self._former[cursor.partition] = (cursor.topic_id, cursor.position)
            if len(self._former) > _MAX_FORMER_POSITIONS:
                del self._former[next(iter(self._former))]

    def _matches_metadata(self, cursor: Cursor, manual: bool) -> bool:
        topic = self._cluster.topic(cursor.partition.topic)
        if topic is None or not self._cluster.has(cursor.partition):
            self._cluster.request_refresh()
            if error := self._cluster.last_error:
                self._cluster.progress.stalled([cursor.partition], self._cluster.via(""), error)
            return False
        if not cursor.topic_id:
            cursor.topic_id = topic.id
        elif cursor.topic_id != topic.id and manual:
            log.warning("Topic %s was deleted and created again; discarding the position", cursor.partition.topic)
            self._remember(cursor)
            self.put(Cursor(cursor.partition, topic.id, paused=cursor.paused))
        elif cursor.topic_id != topic.id:
            # Either the metadata is outdated, or the coordinator is about to change the assignment.
            self._cluster.request_refresh()
        return cursor.topic_id == topic.id

    def _find_positions(self, cursors: list[Cursor]) -> None:
        uncommitted = [cursor for cursor in cursors if cursor.reset is None][:_MAX_PARTITIONS]
        if self._group is None:
            for cursor in uncommitted:
                cursor.reset = self._initial_reset(cursor)
        elif uncommitted:
            request = offset_pb2.FetchOffsetsRequest(
                group=self._group, partitions=[target(cursor.partition) for cursor in uncommitted], require_stable=True
            )
            self._start(request, offset_pb2.FetchOffsetsResponse, uncommitted, self._on_committed)
        for cursor in cursors:
            if cursor.reset == "none":
                cursor.reset = None
                cursor.error = BalsaError("NO_OFFSET", "no offset is committed; seek, or set auto_offset_reset")
        for leader, group in self._by_leader([cursor for cursor in cursors if cursor.reset]).items():
            lookup = fetch_pb2.ListOffsetsRequest(isolation_level=self._isolation)
            for cursor in group:
                query = lookup.partitions.add(target=target(cursor.partition), topic_id=cursor.topic_id)
                if cursor.reset == "latest":
                    query.latest = True
                else:
                    query.earliest = True
            self._start(lookup, fetch_pb2.ListOffsetsResponse, group, self._on_listed, leader)

    def _initial_reset(self, cursor: Cursor) -> OffsetReset:
        """All records of a partition that was created after the subscription are newer than the subscription."""
        if self._auto_reset == "latest" and self._cluster.is_new(cursor.partition, cursor.topic_id):
            return "earliest"
        return self._auto_reset

    def _on_committed(self, cursors: list[Cursor], response: offset_pb2.FetchOffsetsResponse) -> None:
        for cursor, committed in zip(cursors, response.offsets, strict=True):
            if committed.HasField("error"):
                self._failed(cursor, of_partition(committed.error))
            elif not committed.HasField("offset") and cursor.reset_offset is not None:
                cursor.position = cursor.reset_offset
            elif not committed.HasField("offset"):
                cursor.reset = self._initial_reset(cursor)
            elif committed.topic_id == cursor.topic_id:
                cursor.position = committed.offset
            else:
                self._failed(cursor, AttemptError("UNKNOWN_TOPIC", "the offset belongs to another topic id"))

    def _on_listed(self, cursors: list[Cursor], response: fetch_pb2.ListOffsetsResponse) -> None:
        for cursor, listed in zip(cursors, response.offsets, strict=True):
            if listed.HasField("error"):
                self._failed(cursor, of_partition(listed.error))
            else:
                cursor.position = cursor.reset_offset = listed.offset

    def _route(self, cursor: Cursor) -> Route:
        if cursor.replica and cursor.replica.until <= time.monotonic():
            cursor.replica = None
        if cursor.replica and cursor.replica.follower and self._cluster.is_forwarded(cursor.replica.follower):
            self._choose(cursor, "")
        if cursor.replica and cursor.replica.follower:
            return Route(cursor.replica.follower, self._rack)
        return Route(self._cluster.leader(cursor.partition), "" if cursor.replica else self._rack)

    def _fetch(self, cursors: list[Cursor]) -> None:
        due: dict[Route, list[Cursor]] = {route: [] for route, session in self._sessions.items() if session.members}
        for cursor in sorted(cursors, key=lambda cursor: cursor.rank):
            due.setdefault(self._route(cursor), []).append(cursor)
        if not due:
            return
        # One fetch per route, sent when its buffers are empty, so that a long poll never leaves out a busy partition.
        buffered = {self._route(cursor) for cursor in self._active.values() if cursor.buffer and not cursor.paused}
        listing = {request.leader for request in self._requests}
        for route in due.keys() - self._sessions.keys():
            self._sessions[route] = FetchSession(route)
        for route, group in due.items():
            session = self._sessions[route]
            if route.endpoint and not (session.waiting or route in buffered or route.endpoint in listing):
                self._send(session, group, self._share(route, buffered.union(due)))

    def _share(self, route: Route, routes: set[Route]) -> int:
        """Returns the bytes to fetch. Routes that are forwarded by one broker divide its window."""
        broker = self._cluster.via(route.endpoint)
        busy = [each for each, session in self._sessions.items() if each in routes and session.has_records]
        others = sum(each != route and self._cluster.via(each.endpoint) == broker for each in busy if each.endpoint)
        return min(self._cluster.window(route.endpoint).size // (1 + others), _MAX_BYTES)

    def _send(self, session: FetchSession, due: list[Cursor], max_bytes: int) -> None:
        endpoint = session.route.endpoint
        forwarded = self._cluster.is_forwarded(endpoint)
        if forwarded and session.members:
            self._reset(session)
            return
        added = due[:_MAX_PARTITIONS]
        if len(session.members) + len(added) > MAX_SESSION_PARTITIONS:
            self._reset(session)
        growing = session.epoch > 0 and len(added) < len(due)
        request = fetch_pb2.FetchRequest(max_wait_ms=0 if growing else _MAX_WAIT_MS, isolation_level=self._isolation)
        for cursor in added:
            request.partitions.add(target=target(cursor.partition), topic_id=cursor.topic_id, offset=cursor.position)
            del self._active[cursor.partition]
        header = session.begin([cursor.partition for cursor in added])
        # Forwarded requests cannot have a session.
        if not forwarded:
            request.rack = session.route.rack
            request.no_forward = True
            request.session.SetInParent()
            request.session.MergeFrom(header)
        request.max_bytes = max_bytes
        if request.rack:
            request.consistency = fetch_pb2.FETCH_CONSISTENCY_FOLLOWER
        call = self._cluster.start(
            request, fetch_pb2.FetchResponse, endpoint, math.inf, self._on_response, session.members
        )
        for cursor in added:
            cursor.broker = call.endpoint
        handle, fail = partial(self._on_fetched, session), partial(self._on_fetch_failed, session)
        self._requests.append(_Request(call, [], handle, fail, ""))

    def _reset(self, session: FetchSession) -> None:
        for partition in session.reset():
            self._active[partition] = self.cursors[partition]

    def _on_fetched(self, session: FetchSession, response: fetch_pb2.FetchResponse) -> None:
        changed = []
        failed = {(each.target.topic, each.target.partition) for each in response.partitions if each.HasField("error")}
        self._cluster.progress.succeeded(partition for partition in session.members if partition not in failed)
        for result in response.partitions:
            partition = TopicPartition(result.target.topic, result.target.partition)
            if partition in session.members and self._apply(session.route, self.cursors[partition], result):
                changed.append(self.cursors[partition])
        for cursor in changed:
            cursor.rank = next(self._ranks)
            session.remove(cursor.partition)
            self._active[cursor.partition] = cursor
        session.has_records = any(cursor.buffer for cursor in changed)
        session.accept(response.session_id)
        if not response.session_id:
            self._reset(session)

    def _apply(self, route: Route, cursor: Cursor, result: fetch_pb2.FetchedPartition) -> bool:
        """Returns False if the partition goes on waiting at the same broker and offset."""
        cursor.rank = next(self._ranks)
        if result.HasField("error"):
            self._rejected(route, cursor, of_partition(result.error))
        elif result.data.HasField("preferred_read_replica"):
            follower = self._cluster.endpoint(result.data.preferred_read_replica)
            self._choose(cursor, "" if follower == route.endpoint else follower)
        elif records := result.data.records.records:
            # Brokers without transactions send no next_offset.
            cursor.next_offset = max(records[-1].offset + 1, result.data.next_offset)
            cursor.buffer.extend(records)
        elif result.data.next_offset > (cursor.position or 0):
            cursor.position = result.data.next_offset
        else:
            return False
        return True

    def _on_fetch_failed(self, session: FetchSession, error: AttemptError) -> None:
        # An eviction says nothing about the partitions, so the full request follows at once.
        if error.reason != "FETCH_SESSION_NOT_FOUND" or not session.epoch:
            for partition in session.members:
                self._rejected(session.route, self.cursors[partition], error)
        self._reset(session)

    def _rejected(self, route: Route, cursor: Cursor, error: AttemptError) -> None:
        if route.rack and (cursor.replica or not error.retriable):
            # Only a leader's error may reset or fail the partition.
            self._choose(cursor, "")
        elif error.reason == "OFFSET_OUT_OF_RANGE" and self._auto_reset != "none":
            log.warning("Resetting %s to %s: %s", cursor.partition, self._auto_reset, error.message)
            cursor.position, cursor.reset = None, self._auto_reset
        else:
            self._failed(cursor, error)

    def _choose(self, cursor: Cursor, follower: str) -> None:
        seconds = _FOLLOWER_SECONDS if follower else _LEADER_ONLY_SECONDS
        cursor.replica = _Replica(follower, time.monotonic() + seconds)

    def _failed(self, cursor: Cursor, error: AttemptError) -> None:
        self._cluster.partition_failed(cursor.partition, error, cursor.broker)
        cursor.retry_at = time.monotonic() + error.backoff
        if not error.retriable and error.reason not in ("UNKNOWN_TOPIC", "UNKNOWN_PARTITION"):
            cursor.error = error

    def _by_leader(self, cursors: list[Cursor]) -> dict[str, list[Cursor]]:
        groups: dict[str, list[Cursor]] = defaultdict(list)
        for cursor in cursors:
            if (leader := self._cluster.leader(cursor.partition)) and len(groups[leader]) < _MAX_PARTITIONS:
                groups[leader].append(cursor)
        return groups

    def _start(
        self,
        request: Any,
        response: type[Response],
        cursors: list[Cursor],
        handle: Callable[[list[Cursor], Response], None],
        leader: str = "",
    ) -> None:
        def fail(error: AttemptError) -> None:
            for cursor in cursors:
                self._failed(cursor, error)

        partitions = [cursor.partition for cursor in cursors] if leader else []
        call = self._cluster.start(request, response, leader, REQUEST_TIMEOUT, self._on_response, partitions)
        for cursor in cursors:
            cursor.busy, cursor.broker = True, call.endpoint
        self._requests.append(_Request(call, cursors, partial(handle, cursors), fail, leader))
