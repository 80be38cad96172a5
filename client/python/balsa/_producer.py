import atexit
import contextlib
import logging
import random
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import Future
from functools import partial

from ._appender import Appender
from ._cluster import Cluster
from ._deadline import expired
from ._errors import BalsaError, of_partition
from ._partitioner import partition_for_key
from ._records import (
    GroupOffsets,
    Header,
    ProducerRecord,
    Record,
    RecordMetadata,
    TopicPartition,
    encode,
    offset_commits,
    target,
)
from ._security import Security
from ._send_queue import RECORD_OVERHEAD, Pending
from ._sender import Sender
from ._transactions import Transactions
from ._window import REQUEST_TIMEOUT
from .v1 import common_pb2
from .v1.topic_pb2 import GetTopicRequest, GetTopicResponse
from .v1.transaction_pb2 import TransactionOffsets, WriteTransactionRequest, WriteTransactionResponse

log = logging.getLogger("balsa")

# The upper bound of the broker option message.max.bytes.
_MAX_RECORD_BYTES = 64 << 20


def _encode(record: ProducerRecord | Record, partition: int | None) -> common_pb2.Record:
    if (partition or 0) < 0 or record.timestamp_ms < 0:
        raise ValueError("partition and timestamp_ms must not be negative")
    return encode(record.key, record.value, record.headers, record.timestamp_ms)


class Producer:
    """Sends records in batches with acks=all. Retries neither duplicate nor reorder them. Thread-safe.

    Args:
        bootstrap: one or more host:port, comma-separated or as a list.
        single_address: send all requests to the bootstrap address, for a proxy or port forward.
        security: turns on TLS and identifies the client; None for plaintext.
        linger: seconds that a batch waits for more records.
        batch_size: bytes at which a batch is sent without waiting. On a narrow link, batches are smaller.
        buffer_size: bytes of unacknowledged records at which send blocks. A record counts as its size plus 256.
        max_block: seconds that send waits for metadata and buffer space.
        delivery_timeout: seconds from the creation of a batch until its records fail with TIMEOUT. On a slow link, a
            first attempt that has begun gets the time to cross it, at most as long again.
        transactional_id: enables transactions. Keep it across restarts: a new producer fences the old one.
        transaction_timeout: seconds from the first write of a transaction until the coordinator aborts it.
        client_id: names this client in quotas, and in the rules and verdicts of a test cluster.
    """

    def __init__(
        self,
        bootstrap: str | Iterable[str],
        *,
        single_address: bool = False,
        security: Security | None = None,
        linger: float = 0.005,
        batch_size: int = 256 << 10,
        buffer_size: int = 32 << 20,
        max_block: float = 60.0,
        delivery_timeout: float = 120.0,
        transactional_id: str | None = None,
        transaction_timeout: float = 60.0,
        client_id: str = "balsa-python",
    ) -> None:
        if not 0.001 <= transaction_timeout < 2**31 / 1000:
            raise ValueError(f"transaction_timeout is {transaction_timeout}; it must be from 1 ms to 24 days")
        if not 0 <= linger < delivery_timeout:
            raise ValueError(f"linger is {linger}; it must be at least 0 and below delivery_timeout")
        if not 0 < batch_size <= _MAX_RECORD_BYTES:
            raise ValueError(f"batch_size is {batch_size}; it must be 1 to {_MAX_RECORD_BYTES}")
        self._max_block = max_block
        self._max_record = min(buffer_size, _MAX_RECORD_BYTES)
        self._sticky: dict[str, tuple[int, int]] = {}
        self._batch_size = batch_size
        wake = threading.Event()
        self._cluster = Cluster(bootstrap, single_address, security, wake.set, client_id)
        self._sender = Sender(
            self._cluster,
            wake,
            linger=linger,
            batch_size=batch_size,
            buffer_size=buffer_size,
            delivery_timeout=delivery_timeout,
        )
        self._appender = Appender(self._cluster)
        self._transactions = None
        if transactional_id is not None:
            self._transactions = Transactions(self._cluster, self._sender, transactional_id, transaction_timeout)
        atexit.register(self.close)

    def send(
        self,
        topic: str,
        value: bytes | None,
        *,
        key: bytes | None = None,
        partition: int | None = None,
        headers: Sequence[Header] = (),
        timestamp_ms: int | None = None,
    ) -> Future[RecordMetadata]:
        """Buffers a record. The future completes with its offset or a BalsaError, and cannot be cancelled.

        Without a partition, the key selects it; records without a key fill a batch of one partition after another.
        timestamp_ms defaults to the current time, and 0 means the broker's time. Callbacks of the future run on the
        producer's thread and must not block.

        Raises BalsaError if the record was not buffered, for example with UNKNOWN_TOPIC or BUFFER_FULL. With a
        transactional_id, a transaction must be open, and any record that fails keeps it from committing.
        """
        with self._writing():
            pending = self._pending(value, key, partition, headers, timestamp_ms)
            for wait in self._buffer(topic, key, partition, pending, time.monotonic(), blocking=True):
                wait()
            return pending.future

    def append(
        self, topic: str, partition: int, records: Iterable[Record], *, expected_end_offset: int, timeout: float = 60.0
    ) -> int:
        """Writes one atomic batch if the partition ends at expected_end_offset, and returns the new end offset.

        Otherwise raises EndOffsetMismatchError. Retries never duplicate the batch. After an error whose outcome is
        unknown, the batch may still arrive: repeat the call, and after a mismatch, read from expected_end_offset. The
        batch is not ordered with the records that send has buffered. Not available with a transactional_id.
        """
        self._check_not_in_callback("append")
        if self._transactions:
            raise BalsaError("ILLEGAL_STATE", "append is not transactional; use a producer without a transactional_id")
        batch = common_pb2.RecordList(records=[_encode(record, partition) for record in records])
        if not batch.records or expected_end_offset < 0:
            raise ValueError("append needs at least one record, and an expected_end_offset that is not negative")
        if batch.ByteSize() > _MAX_RECORD_BYTES:
            raise BalsaError("RECORD_TOO_LARGE", "the batch exceeds 64 MiB; append fewer records")
        deadline = time.monotonic() + timeout
        self._await_partitions(topic, partition, deadline)
        return self._appender.append(TopicPartition(topic, partition), batch, expected_end_offset, deadline)

    def flush(self, timeout: float | None = None) -> None:
        """Waits until the futures of all earlier records are complete, whether or not they succeeded."""
        self._check_not_in_callback("flush")
        if not self._sender.flush(timeout):
            raise BalsaError("TIMEOUT", "records are still in flight; call flush again to keep waiting", False)

    def init_transactions(self, timeout: float = 60.0) -> None:
        """Fences earlier producers with this transactional_id and aborts their transaction. Call it once."""
        self._transactional("init_transactions").init(timeout)

    def begin_transaction(self) -> None:
        self._transactional("begin_transaction").begin()

    def send_offsets(self, offsets: GroupOffsets, timeout: float = 60.0) -> None:
        """Adds a group's offsets to the open transaction. They are committed if and only if it commits."""
        self._transactional("send_offsets").send_offsets(offsets, timeout)

    def commit_transaction(self, timeout: float = 60.0) -> None:
        """Flushes and commits.

        After an abortable error, call abort_transaction. After a fatal one, close the producer. After a TIMEOUT that
        is neither, the outcome is unknown: call commit_transaction again.
        """
        self._transactional("commit_transaction").commit(timeout)

    def abort_transaction(self, timeout: float = 60.0) -> None:
        """Aborts, and fails the records that were not sent yet. After a TIMEOUT, call it again."""
        self._transactional("abort_transaction").abort(timeout)

    @contextlib.contextmanager
    def transaction(self, timeout: float = 60.0) -> Iterator[None]:
        """Commits the writes of a with block, or aborts them if the block or the commit fails.

        An abortable error that leaves the block needs no further abort. timeout applies to the commit and the abort.
        """
        transactions = self._transactional("transaction")
        transactions.begin()
        try:
            yield
        except BaseException:
            transactions.abort_if_open(timeout)
            raise
        transactions.commit_or_abort(timeout)

    def write_transaction(
        self,
        sequence: int,
        records: Iterable[ProducerRecord],
        offsets: GroupOffsets | None = None,
        timeout: float = 60.0,
    ) -> list[RecordMetadata]:
        """Writes records and commits offsets atomically in one request. Use it instead of init_transactions.

        sequence must be positive and higher for each new call with this transactional_id; after a restart, continue
        above last_sequence of Admin.describe_transaction. If the outcome is unknown, repeat the call with the same
        arguments: it commits at most once. Records without a key or partition go to a partition chosen by sequence.
        """
        transactions = self._transactional("write_transaction")
        transactions.check_uninitialized("write_transaction")
        deadline = time.monotonic() + timeout
        # The broker times out first, and so aborts an attempt that it cannot finish.
        request = WriteTransactionRequest(
            transactional_id=transactions.id, sequence=sequence, timeout_ms=int(900 * REQUEST_TIMEOUT)
        )
        indexes: dict[TopicPartition, int] = {}
        places = []
        for record in records:
            encoded, number = _encode(record, record.partition), record.partition
            partitions = self._await_partitions(record.topic, number or 0, deadline)
            if number is None:
                number = sequence % partitions if record.key is None else partition_for_key(record.key, partitions)
            partition = TopicPartition(record.topic, number)
            if partition not in indexes:
                indexes[partition] = len(request.writes)
                request.writes.add(target=target(partition))
            batch = request.writes[indexes[partition]].records.records
            places.append((partition, len(batch)))
            batch.append(encoded)
        if offsets and offsets.offsets:
            request.offsets.CopyFrom(
                TransactionOffsets(
                    group=offsets.group,
                    offsets=offset_commits(offsets),
                    member_id=offsets.member_id,
                    member_epoch=offsets.member_epoch,
                )
            )
        if request.ByteSize() > _MAX_RECORD_BYTES:
            raise BalsaError("RECORD_TOO_LARGE", "the request exceeds 64 MiB; use init_transactions and send instead")
        writes = self._cluster.request(request, WriteTransactionResponse, deadline - time.monotonic()).writes
        return [RecordMetadata(*place, writes[indexes[place]].base_offset + delta) for place, delta in places]

    def close(self, timeout: float | None = None) -> None:
        """Aborts an open transaction, flushes and disconnects. Also runs at interpreter exit.

        Records that remain after the timeout fail.
        """
        self._check_not_in_callback("close")
        with contextlib.ExitStack() as cleanup:
            # Last, so that the interpreter's exit waits for a close on a daemon thread.
            cleanup.callback(atexit.unregister, self.close)
            cleanup.callback(self._cluster.close)
            # The records of a transaction that did not commit are not worth waiting for.
            cleanup.callback(self._sender.close, 0 if self._transactions else timeout)
            if self._transactions and self._transactions.is_open:
                try:
                    self._transactions.abort(REQUEST_TIMEOUT if timeout is None else timeout)
                except BalsaError as error:
                    log.warning("Cannot abort the open transaction; it will time out instead: %s", error)

    def __enter__(self) -> "Producer":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _writing(self) -> contextlib.AbstractContextManager[object]:
        return self._transactions.writing("send") if self._transactions else contextlib.nullcontext()

    def _pending(
        self,
        value: bytes | None,
        key: bytes | None,
        partition: int | None,
        headers: Sequence[Header],
        timestamp_ms: int | None,
    ) -> Pending:
        timestamp_ms = time.time_ns() // 1_000_000 if timestamp_ms is None else timestamp_ms
        record = _encode(Record(value, key, headers, timestamp_ms), partition)
        size = record.ByteSize() + RECORD_OVERHEAD
        if size > self._max_record:
            message = f"the record takes {size} bytes, more than buffer_size or the protocol's limit of 64 MiB"
            raise BalsaError("RECORD_TOO_LARGE", message)
        future: Future[RecordMetadata] = Future()
        future.set_running_or_notify_cancel()
        return Pending(record, size, future)

    def _buffer(
        self, name: str, key: bytes | None, partition: int | None, pending: Pending, started: float, blocking: bool
    ) -> Iterator[Callable[[], object]]:
        """Yields the waits that the caller must run, and buffers the record after the last of them."""
        deadline = started + self._max_block
        while (topic := self._cluster.topic(name)) is None or (partition or 0) >= topic.partitions:
            yield partial(self._await_partitions, name, partition or 0, deadline)
        if partition is None and key is not None:
            partition = partition_for_key(key, topic.partitions)
        elif partition is None:
            partition = self._next_sticky(name, topic.partitions, pending.wire_size)
        while not self._sender.offer(TopicPartition(name, partition), pending, blocking):
            yield partial(self._sender.await_room, pending.size, deadline)

    def _transactional(self, method: str) -> Transactions:
        self._check_not_in_callback(method)
        if self._transactions is None:
            raise BalsaError("ILLEGAL_STATE", f"{method} needs a transactional_id; pass one to the constructor")
        return self._transactions

    def _check_not_in_callback(self, method: str) -> None:
        if self._sender.in_callback:
            raise RuntimeError(f"{method} would deadlock in a callback; call it from another thread")

    def _next_sticky(self, topic: str, partitions: int, size: int) -> int:
        """KIP-794 without its adaptive part. A race between threads only skews the distribution."""
        start, sent = self._sticky.get(topic) or (random.randrange(partitions), 0)
        self._sticky[topic] = (start, sent + size)
        return (start + sent // self._batch_size) % partitions

    def _await_partitions(self, name: str, needed: int, deadline: float) -> int:
        """Returns the partition count, once the metadata has the needed partition."""
        attempts = 0
        while (topic := self._cluster.topic(name)) is None or needed >= topic.partitions:
            remaining = max(deadline - time.monotonic(), 0.1)
            if attempts and expired(deadline):
                raise BalsaError("TIMEOUT", f"no broker described {name} within max_block; check the cluster's health")
            time.sleep(0.05 if attempts else 0)
            attempts += 1
            try:
                self._look_up(name, needed, remaining)
            except BalsaError as error:
                raise BalsaError(error.reason, error.message) from None
        return topic.partitions

    def _look_up(self, name: str, needed: int, timeout: float) -> None:
        self._cluster.watch([name])
        response = self._cluster.refresh([name], timeout, create=True)
        errors = response.creation_errors if name in response.creation_errors else response.topic_errors
        if name in errors:
            if not (error := of_partition(errors[name])).retriable:
                raise error
        elif not self._cluster.has(TopicPartition(name, needed)):
            # The broker's metadata may lag. The controller knows whether waiting will help.
            count = len(self._cluster.request(GetTopicRequest(name=name), GetTopicResponse, timeout).topic.partitions)
            if needed >= count:
                raise BalsaError("UNKNOWN_PARTITION", f"topic {name} has partitions 0 to {count - 1}, not {needed}")
