import itertools
import logging
import time
from collections import defaultdict, deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Literal, TypeVar

from ._cluster import REQUEST_TIMEOUT, Cluster
from ._errors import AttemptError, BalsaError, of_partition
from ._records import ConsumerRecord, TopicPartition, decode, target
from ._transport import Call
from .v1 import common_pb2, fetch_pb2, offset_pb2

Response = TypeVar("Response")
OffsetReset = Literal["earliest", "latest", "none"]
log = logging.getLogger("balsa")

_MAX_PARTITIONS = 1_000
_MAX_WAIT_MS = 500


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


@dataclass(eq=False)
class _Request:
    call: Call[Any]
    cursors: list[Cursor]
    handle: Callable[[Any], None]
    leader: str


class Fetcher:
    """Finds positions and prefetches records. Never blocks; used only by the application thread."""

    def __init__(
        self,
        cluster: Cluster,
        group: str | None,
        auto_reset: OffsetReset,
        isolation: "common_pb2.IsolationLevel",
        on_response: Callable[[], None],
    ) -> None:
        self.cursors: dict[TopicPartition, Cursor] = {}
        self._cluster = cluster
        self._group = group
        self._auto_reset = auto_reset
        self._isolation = isolation
        self._on_response = on_response
        self._requests: list[_Request] = []
        self._ranks = itertools.count(1)

    def advance(self, manual: bool) -> None:
        """Handles the responses that have arrived, and sends the next requests."""
        for request in [request for request in self._requests if request.call.done()]:
            self._requests.remove(request)
            for cursor in request.cursors:
                cursor.busy = False
            try:
                request.handle(self._cluster.finish(request.call))
            except AttemptError as error:
                for cursor in request.cursors:
                    self._failed(cursor, error)
        now = time.monotonic()
        idle = [
            cursor
            for cursor in list(self.cursors.values())
            if self._matches_metadata(cursor, manual) and not (cursor.busy or cursor.error or cursor.retry_at > now)
        ]
        self._find_positions([cursor for cursor in idle if cursor.position is None])
        self._fetch([cursor for cursor in idle if cursor.position is not None and not (cursor.buffer or cursor.paused)])

    def take(self, limit: int) -> list[ConsumerRecord]:
        """Returns buffered records and advances the positions. Raises a partition's error before it moves any."""
        records: list[ConsumerRecord] = []
        active = [cursor for cursor in self.cursors.values() if not cursor.paused]
        for cursor in active:
            if cursor.error:
                self.raise_error(cursor)
        for cursor in sorted((cursor for cursor in active if cursor.buffer), key=lambda cursor: cursor.rank):
            while cursor.buffer and len(records) < limit:
                if cursor.unprocessed is None:
                    cursor.unprocessed = cursor.buffer[0].offset
                records.append(decode(cursor.partition, cursor.buffer.popleft()))
                cursor.position = records[-1].offset + 1 if cursor.buffer else cursor.next_offset
        return records

    def raise_error(self, cursor: Cursor) -> None:
        error, cursor.error = cursor.error, None
        if error:
            cursor.retry_at = time.monotonic() + 0.1
            raise BalsaError(error.reason, f"{cursor.partition}: {error.message}")

    def _matches_metadata(self, cursor: Cursor, manual: bool) -> bool:
        topic = self._cluster.topic(cursor.partition.topic)
        if topic is None or not self._cluster.has(cursor.partition):
            self._cluster.request_refresh()
            return False
        if not cursor.topic_id:
            cursor.topic_id = topic.id
        elif cursor.topic_id != topic.id and manual:
            log.warning("Topic %s was deleted and created again; discarding the position", cursor.partition.topic)
            self.cursors[cursor.partition] = Cursor(cursor.partition, topic.id, paused=cursor.paused)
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

    def _fetch(self, cursors: list[Cursor]) -> None:
        if not cursors:
            return
        # One fetch per leader, sent when its buffers are empty, so that a long poll never leaves out a busy partition.
        occupied = {request.leader for request in self._requests}
        occupied.update(
            self._cluster.leader(cursor.partition)
            for cursor in self.cursors.values()
            if cursor.buffer and not cursor.paused
        )
        for leader, group in self._by_leader(sorted(cursors, key=lambda cursor: cursor.rank)).items():
            if leader not in occupied:
                partitions = [
                    fetch_pb2.FetchPartition(
                        target=target(cursor.partition), topic_id=cursor.topic_id, offset=cursor.position
                    )
                    for cursor in group
                ]
                request = fetch_pb2.FetchRequest(
                    partitions=partitions, max_wait_ms=_MAX_WAIT_MS, isolation_level=self._isolation
                )
                self._start(request, fetch_pb2.FetchResponse, group, self._on_fetched, leader)

    def _on_fetched(self, cursors: list[Cursor], response: fetch_pb2.FetchResponse) -> None:
        for cursor, result in zip(cursors, response.partitions, strict=True):
            cursor.rank = next(self._ranks)
            if not result.HasField("error"):
                cursor.buffer.extend(result.data.records.records)
                # Brokers without transactions send no next_offset.
                after_records = cursor.buffer[-1].offset + 1 if cursor.buffer else cursor.position or 0
                cursor.next_offset = max(after_records, result.data.next_offset)
                if not cursor.buffer:
                    cursor.position = cursor.next_offset
            elif result.error.reason == "OFFSET_OUT_OF_RANGE" and self._auto_reset != "none":
                log.warning("Resetting %s to %s: %s", cursor.partition, self._auto_reset, result.error.message)
                cursor.position, cursor.reset = None, self._auto_reset
            else:
                self._failed(cursor, of_partition(result.error))
        for cursor in cursors:
            if cursor.buffer:
                cursor.rank = next(self._ranks)

    def _failed(self, cursor: Cursor, error: AttemptError) -> None:
        self._cluster.partition_failed(cursor.partition, error)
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
        call = self._cluster.start(request, response, leader, REQUEST_TIMEOUT, self._on_response)
        for cursor in cursors:
            cursor.busy = True
        self._requests.append(_Request(call, cursors, partial(handle, cursors), leader))
