import contextlib
import logging
import math
import secrets
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping

from ._cluster import Cluster
from ._deadline import expired
from ._errors import BalsaError, of_partition
from ._fetcher import Cursor, Fetcher, OffsetReset
from ._member import GroupOptions, Member, Membership
from ._records import (
    MAX_COMMIT_OFFSETS,
    ConsumerRecord,
    GroupOffsets,
    IsolationLevel,
    TopicPartition,
    isolation,
    offset_commits,
)
from ._security import Security
from .v1.offset_pb2 import CommitOffsetsRequest, CommitOffsetsResponse

RebalanceCallback = Callable[[list[TopicPartition]], object]
log = logging.getLogger("balsa")

_AUTO_COMMIT_TIMEOUT = 5.0
_TICK = 0.1


def _ignore(_: list[TopicPartition]) -> None:
    pass


class Consumer:
    """Reads records, as a member of a group or from manually assigned partitions. Only close is thread-safe.

    Args:
        bootstrap: one or more host:port, comma-separated or as a list.
        group: the group that shares partitions and stores offsets; required for subscribe and commit.
        single_address: send all requests to the bootstrap address, for a proxy or port forward.
        security: turns on TLS and identifies the client; None for plaintext.
        auto_offset_reset: where to start without a valid offset. With "none", poll raises NO_OFFSET or
            OFFSET_OUT_OF_RANGE. With "latest", a partition created after the subscription is read from its start.
        auto_commit_interval: seconds between commits of the processed records; None disables them. Automatic commits
            also precede a revocation and close. A record counts as processed once the next ones are requested.
        isolation_level: with "read_committed", poll omits aborted transactions and stops at the first open one.
        session_timeout: seconds without a heartbeat after which the coordinator removes this member.
        heartbeat_interval: seconds between heartbeats, which a background thread sends.
        max_poll_interval: seconds without a poll after which this member leaves its group.
        assignor: "range", "roundrobin" or "sticky"; empty for the group's choice.
        client_id: names this client in quotas, group descriptions, and the rules and verdicts of a test cluster.
        client_rack: read from a replica with this broker.rack, even if it is a follower. Ignored with single_address.
    """

    def __init__(
        self,
        bootstrap: str | Iterable[str],
        *,
        group: str | None = None,
        single_address: bool = False,
        security: Security | None = None,
        auto_offset_reset: OffsetReset = "latest",
        auto_commit_interval: float | None = 5.0,
        isolation_level: IsolationLevel = "read_uncommitted",
        session_timeout: float = 45.0,
        heartbeat_interval: float = 3.0,
        max_poll_interval: float = 300.0,
        assignor: str = "",
        client_id: str = "balsa-python",
        client_rack: str = "",
    ) -> None:
        if auto_offset_reset not in ("earliest", "latest", "none"):
            raise ValueError(f"auto_offset_reset is {auto_offset_reset!r}; use 'earliest', 'latest' or 'none'")
        if not 0 < heartbeat_interval < session_timeout or max_poll_interval <= 0:
            raise ValueError("intervals must be positive, and heartbeat_interval must be below session_timeout")
        level = isolation(isolation_level)
        self._options = GroupOptions(
            group or "", client_id, assignor, session_timeout, heartbeat_interval, max_poll_interval
        )
        self._auto_commit_interval = auto_commit_interval if group else None
        self._next_auto_commit = time.monotonic() + (auto_commit_interval or 0)
        self._wake = threading.Event()
        self._cluster = Cluster(bootstrap, single_address, security, self._wake.set, client_id)
        self._fetcher = Fetcher(self._cluster, group or None, auto_offset_reset, level, client_rack, self._wake.set)
        self._cursors: Mapping[TopicPartition, Cursor] = self._fetcher.cursors
        self._member: Member | None = None
        # The membership that the cursors reflect, which may be older than the heartbeat thread's.
        self._membership: Membership | None = None
        self._on_assign: RebalanceCallback = _ignore
        self._on_revoke: RebalanceCallback = _ignore
        self._on_lost: RebalanceCallback = _ignore
        self._in_callback = False
        self._committer_id = 1 + secrets.randbelow(2**63 - 1)
        self._commit_sequence = 0
        # The iterator that got the latest records; None for poll.
        self._iterator: object = None
        self._polling_thread: int | None = None
        self._lock = threading.RLock()
        # The number of nested _exclusive blocks.
        self._depth = 0
        self._closing = False
        self._closed = False

    def subscribe(
        self,
        topics: str | Iterable[str],
        *,
        on_assign: RebalanceCallback = _ignore,
        on_revoke: RebalanceCallback = _ignore,
        on_lost: RebalanceCallback = _ignore,
    ) -> None:
        """Gives up the current partitions, and joins the group at the next poll.

        The callbacks run inside poll, unsubscribe and close, which propagate their exceptions. They get only the
        partitions that change owner, and may commit and seek. on_revoke runs before another member gets the
        partitions; on_lost runs instead if this member was removed from the group and can no longer commit.
        """
        names = {topics} if isinstance(topics, str) else set(topics)
        if not self._options.group or not names:
            raise ValueError("subscribe needs a group and at least one topic; without a group, use assign")
        with self._exclusive():
            self.unsubscribe()
            self._on_assign, self._on_revoke, self._on_lost = on_assign, on_revoke, on_lost
            self._cluster.watch(names, replace=True)
            self._member = Member(self._cluster, self._options, names, self._wake.set)

    def assign(self, partitions: Iterable[TopicPartition]) -> None:
        """Reads exactly these partitions, without joining the group. Those already assigned keep their positions."""
        wanted = [TopicPartition(*partition) for partition in partitions]
        if any(partition.partition < 0 for partition in wanted):
            raise ValueError("a partition number must not be negative")
        with self._exclusive():
            self._check_usable()
            if self._member:
                self.unsubscribe()
            for dropped in self._cursors.keys() - set(wanted):
                self._fetcher.drop(dropped)
            for partition in wanted:
                if partition not in self._cursors:
                    self._fetcher.put(Cursor(partition))
            self._cluster.watch((partition.topic for partition in wanted), replace=True)

    def unsubscribe(self) -> None:
        """Gives up all partitions, and leaves the group."""
        with self._exclusive():
            self._check_usable()
            self._release()

    def assignment(self) -> set[TopicPartition]:
        return set(self._cursors)

    def poll(self, timeout: float = 1.0, max_records: int = 500) -> list[ConsumerRecord]:
        """Returns the next records, or an empty list after timeout seconds or on close.

        The call declares the records of the previous poll processed. An exception never skips records.
        """
        with self._exclusive():
            self._check_usable()
        return self._poll(time.monotonic() + timeout, max_records, None)

    def __iter__(self) -> Iterator[ConsumerRecord]:
        """Yields records until the consumer is closed. A record counts as processed once the loop asks for the next.

        After an exception or break, the group receives that record again unless it was committed: in this consumer's
        next loop or poll, or at the partition's next owner.
        """
        iterator = object()
        while records := self._poll(math.inf, 1, iterator):
            yield records[0]

    def commit(self, offsets: Mapping[TopicPartition, int] | None = None, timeout: float = 60.0) -> None:
        """Commits the offsets of the next records to read, by default the positions, and waits for the response.

        In a rebalance callback, which close can run at any moment, the default covers only processed records.
        """
        with self._exclusive():
            commits = offset_commits(self._group_offsets(offsets))
            for start in range(0, len(commits), MAX_COMMIT_OFFSETS):
                request = CommitOffsetsRequest(group=self._options.group, offsets=commits[start:][:MAX_COMMIT_OFFSETS])
                self._commit_sequence += 1
                request.committer_id, request.commit_sequence = self._committer_id, self._commit_sequence
                if self._membership:
                    request.member_id, request.member_epoch = self._membership.member_id, self._membership.epoch
                for result in self._cluster.request(request, CommitOffsetsResponse, timeout).offsets:
                    if result.HasField("error"):
                        raise of_partition(result.error)

    def group_offsets(self, offsets: Mapping[TopicPartition, int] | None = None) -> GroupOffsets:
        """Returns offsets for a transaction, by default the positions, with the membership that entitles to them."""
        if self._auto_commit_interval is not None:
            raise ValueError("automatic commits would bypass the transaction; set auto_commit_interval=None")
        return self._group_offsets(offsets)

    def position(self, partition: TopicPartition, timeout: float = 60.0) -> int:
        """Returns the offset of the next record, and looks it up if necessary."""
        deadline = time.monotonic() + timeout
        while True:
            self._wake.clear()
            with self._exclusive():
                self._fetcher.advance(manual=self._member is None)
                cursor = self._cursor(partition)
            if cursor.position is not None:
                return cursor.position
            self._fetcher.raise_error(cursor)
            self._check_metadata(partition.topic)
            if expired(deadline):
                raise BalsaError("TIMEOUT", f"the position of {partition} is unknown; check that the partition exists")
            self._wake.wait(_TICK)

    def seek(self, partition: TopicPartition, offset: int) -> None:
        if offset < 0:
            raise ValueError(f"offset is {offset}; use seek_to_beginning or seek_to_end")
        self._restart(partition).position = offset

    def seek_to_beginning(self, partition: TopicPartition) -> None:
        self._restart(partition).reset = "earliest"

    def seek_to_end(self, partition: TopicPartition) -> None:
        """Takes effect at the next poll or position."""
        self._restart(partition).reset = "latest"

    def seek_to_committed(self) -> None:
        """Returns all assigned partitions to their committed offsets. Call it after an aborted transaction."""
        for old in list(self._cursors.values()):
            self._restart(old.partition).reset_offset = old.reset_offset

    def pause(self, partitions: Iterable[TopicPartition]) -> None:
        """Stops returning records of these partitions, until resume or until they are revoked."""
        for partition in partitions:
            self._cursor(partition).paused = True

    def resume(self, partitions: Iterable[TopicPartition]) -> None:
        for partition in partitions:
            self._cursor(partition).paused = False

    def close(self) -> None:
        """Commits the processed records if automatic commits are enabled, leaves the group and disconnects.

        The records of the last poll do not count as processed; call commit first if they are. Does not commit while an
        exception is being handled. Another thread or a signal handler may call it, which ends a poll or loop. If it
        interrupts a call of its own thread, the consumer closes when that call returns.
        """
        if sys.exc_info()[0] is not None:
            self._auto_commit_interval = None
        self._closing = True
        if self._polling_thread != threading.get_ident():
            self._close_if_requested()

    def __enter__(self) -> "Consumer":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @contextlib.contextmanager
    def _exclusive(self) -> Iterator[None]:
        """Defers a close by another thread, a signal handler or a callback until the end of the block."""
        with self._lock:
            self._depth += 1
            try:
                yield
            finally:
                self._depth -= 1
                self._close_if_requested()

    def _close_if_requested(self) -> None:
        with self._lock:
            if self._closing and not self._closed and not self._depth:
                self._closed = True
                with contextlib.closing(self._cluster), contextlib.closing(self._fetcher):
                    self._release()

    def _release(self) -> None:
        try:
            if self._member is None:
                self._auto_commit()
            else:
                self._remove(list(self._cursors), lost=not self._member.continues(self._membership))
        finally:
            for partition in list(self._cursors):
                self._fetcher.drop(partition)
            if self._member:
                self._member.close()
            self._member = self._membership = None

    def _poll(self, deadline: float, max_records: int, iterator: object) -> list[ConsumerRecord]:
        with self._exclusive():
            self._check_outside_callback()
            if self._polling_thread is not None:
                raise RuntimeError("another call is already polling this consumer; wait for it or close the consumer")
            self._begin_poll(max_records, iterator)
        try:
            self._polling_thread = threading.get_ident()
            while not self._closing:
                self._wake.clear()
                with self._exclusive():
                    self._maintain()
                    records = self._take(max_records)
                if records or (remaining := deadline - time.monotonic()) <= 0:
                    return records
                self._wake.wait(min(remaining, _TICK))
            return []
        except BaseException:
            # A KeyboardInterrupt can arrive after the positions have moved.
            with self._lock:
                self._settle(redeliver=True)
            raise
        finally:
            self._polling_thread = None
            self._close_if_requested()

    def _begin_poll(self, max_records: int, iterator: object) -> None:
        """Declares the previous records processed. Never blocks."""
        if max_records < 1:
            raise ValueError(f"max_records is {max_records}; it must be at least 1")
        # An abandoned iterator has not confirmed its record, even if the application goes on reading.
        abandoned = self._iterator not in (None, iterator) and self._options.group
        self._settle(redeliver=bool(abandoned))
        self._iterator = iterator
        if self._member is None and not self._cursors and not self._closing:
            raise RuntimeError("the consumer has no partitions; call subscribe or assign first")

    def _maintain(self) -> None:
        """Commits, rebalances and fetches as needed. May block, but moves no position past a record."""
        if self._closing:
            return
        if self._auto_commit_interval is not None and time.monotonic() >= self._next_auto_commit:
            self._auto_commit()
        if self._member:
            self._rebalance(self._member)
        self._check_metadata()
        if self._may_read():
            self._fetcher.advance(manual=self._member is None)

    def _take(self, max_records: int) -> list[ConsumerRecord]:
        """Returns fetched records. Never blocks."""
        return self._fetcher.take(max_records) if self._may_read() else []

    def _may_read(self) -> bool:
        member = self._member
        return not self._closing and (member is None or (member.in_session and member.continues(self._membership)))

    def _settle(self, redeliver: bool) -> None:
        """Rewinds to the unprocessed records, or else declares them processed."""
        for old in [cursor for cursor in self._fetcher.returned if cursor.unprocessed is not None]:
            if redeliver:
                new = self._restart(old.partition)
                new.position, new.reset_offset = old.unprocessed, old.reset_offset
            old.unprocessed = None
        self._fetcher.returned.clear()

    def _check_usable(self) -> None:
        self._check_outside_callback()
        if self._closing:
            raise BalsaError("CLOSED", "the consumer is closed; create a new one")

    def _check_outside_callback(self) -> None:
        if self._in_callback:
            raise RuntimeError("a rebalance callback cannot poll or change the subscription")

    def _check_metadata(self, topic: str | None = None) -> None:
        if error := self._cluster.rejection(topic):
            raise BalsaError(error.reason, error.message)

    def _cursor(self, partition: TopicPartition) -> Cursor:
        if partition not in self._cursors:
            raise BalsaError("PARTITION_NOT_OWNED", f"{partition} is not assigned to this consumer; see assignment()")
        return self._cursors[partition]

    def _group_offsets(self, offsets: Mapping[TopicPartition, int] | None) -> GroupOffsets:
        if not self._options.group:
            raise ValueError("committing needs a group; pass one to the constructor")
        if offsets is None and self._in_callback:
            offsets = self._processed()
        elif offsets is None:
            offsets = {name: cursor.position for name, cursor in self._cursors.items() if cursor.position is not None}
        topic_ids = {name: self._cursor(name).topic_id for name in offsets if self._member or name in self._cursors}
        for name, offset in offsets.items():
            self._fetcher.check_commit(name, offset)
        for name, offset in offsets.items():
            cursor = self._cursors.get(name)
            if cursor and cursor.unprocessed is not None and offset > cursor.unprocessed:
                cursor.unprocessed = offset if offset < (cursor.position or 0) else None
        member_id, epoch = (self._membership.member_id, self._membership.epoch) if self._membership else ("", 0)
        return GroupOffsets(self._options.group, dict(offsets), {}, member_id, epoch, topic_ids)

    def _processed(self) -> dict[TopicPartition, int]:
        return {
            name: cursor.position if cursor.unprocessed is None else cursor.unprocessed
            for name, cursor in self._cursors.items()
            if cursor.position is not None
        }

    def _restart(self, partition: TopicPartition) -> Cursor:
        old = self._cursor(partition)
        self._fetcher.put(Cursor(old.partition, old.topic_id, paused=old.paused, replica=old.replica))
        return self._cursors[old.partition]

    def _rebalance(self, member: Member) -> None:
        """Applies the latest assignment. After an exception in a callback, the next call does the remaining steps."""
        previous, latest = self._membership, member.acquire(self._membership)
        if latest is previous:
            return
        if previous and previous.member_id != latest.member_id:
            self._remove(list(self._cursors), lost=True)
        # Partitions of a deleted topic are lost, because their offsets cannot be committed.
        gone = [name for name, cursor in self._cursors.items() if latest.assignment.get(name) != cursor.topic_id]
        self._remove([name for name in gone if self._is_deleted(self._cursors[name], latest)], lost=True)
        self._remove([name for name in gone if name in self._cursors], lost=False)
        self._membership = latest
        member.release(latest)
        added = sorted(latest.assignment.keys() - self._cursors.keys())
        for partition in added:
            self._fetcher.put(Cursor(partition, latest.assignment[partition]))
        if added:
            self._call(self._on_assign, added)

    def _is_deleted(self, cursor: Cursor, latest: Membership) -> bool:
        if cursor.partition in latest.assignment:
            return latest.assignment[cursor.partition] != cursor.topic_id
        topic = self._cluster.topic(cursor.partition.topic)
        return self._cluster.knows(cursor.partition.topic) and (topic is None or topic.id != cursor.topic_id)

    def _remove(self, partitions: list[TopicPartition], lost: bool) -> None:
        if not partitions:
            return
        try:
            self._call(self._on_lost if lost else self._on_revoke, sorted(partitions))
            if not lost:
                self._auto_commit()
        finally:
            for partition in partitions:
                self._fetcher.drop(partition)

    def _call(self, callback: RebalanceCallback, partitions: list[TopicPartition]) -> None:
        self._in_callback = True
        try:
            callback(partitions)
        finally:
            self._in_callback = False

    def _auto_commit(self) -> None:
        if (interval := self._auto_commit_interval) is None:
            return
        try:
            self.commit(self._processed(), _AUTO_COMMIT_TIMEOUT)
        except BalsaError as error:
            log.warning("An automatic commit of group %s failed: %s", self._options.group, error)
        self._next_auto_commit = time.monotonic() + interval
