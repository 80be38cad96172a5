import bisect
import itertools
import logging
import math
import threading
import time
from collections import deque
from concurrent.futures import Future
from dataclasses import dataclass, field

from ._errors import AttemptError, BalsaError
from ._records import RecordMetadata, TopicPartition, target
from .v1.common_pb2 import Record, RecordList, TransactionalProducer
from .v1.produce_pb2 import PartitionWrite, ProducerSequence

MAX_EPOCH = 32_767
# Charged per record for its future and bookkeeping, so that empty records also fill the buffer.
RECORD_OVERHEAD = 256
# About what a record grows by in a request or a stored batch.
_RECORD_FRAMING = 16
_SEQUENCES = 1 << 31
_CAUSED_BY_ONE_RECORD = {"RECORD_TOO_LARGE", "INVALID_RECORD", "INVALID_TIMESTAMP"}
_SEQUENCE_ERRORS = {"UNKNOWN_PRODUCER", "OUT_OF_ORDER_SEQUENCE"}
_FATAL = {"PRODUCER_FENCED", "UNKNOWN_TRANSACTIONAL_ID", "INVALID_TRANSACTION_STATE", "WRONG_CLUSTER", "CLOSED"}


class Transaction:
    """The identity of one transaction, and the error that keeps it from committing. Thread-safe."""

    def __init__(self, producer: TransactionalProducer) -> None:
        self.producer = producer
        self.error: BalsaError | None = None
        self._lock = threading.Lock()

    def fail(self, cause: BalsaError, fatal: bool = False) -> BalsaError:
        """Returns the error as abortable or fatal. The transaction keeps its first error, or its first fatal one."""
        error = BalsaError(cause.reason, cause.message, cause.definitely_not_written)
        error.fatal = fatal or cause.reason in _FATAL
        error.abortable = not error.fatal
        with self._lock:
            if self.error is None or (error.fatal and not self.error.fatal):
                self.error = error
        return error

    def raise_error(self) -> None:
        if error := self.error:
            raise self.fail(BalsaError(error.reason, f"the transaction has failed: {error.message}"), error.fatal)


@dataclass(slots=True)
class Pending:
    record: Record
    size: int
    future: Future[RecordMetadata]

    @property
    def wire_size(self) -> int:
        return self.size - RECORD_OVERHEAD + _RECORD_FRAMING

    def complete(self, outcome: RecordMetadata | BalsaError) -> None:
        try:
            if isinstance(outcome, BalsaError):
                self.future.set_exception(outcome)
            else:
                self.future.set_result(outcome)
        except BaseException:
            # A future catches only Exception from its callbacks. SystemExit would end the sender thread.
            logging.getLogger("balsa").exception("A callback of a sent record failed; it cannot exit the process")


@dataclass
class Batch:
    created: float
    records: list[Pending] = field(default_factory=list)
    size: int = 0
    # A sealed batch takes no more records, so that every attempt is identical.
    sealed: bool = False
    maybe_written: bool = False
    last_error: BalsaError | None = None

    @property
    def wire_size(self) -> int:
        return self.size - len(self.records) * (RECORD_OVERHEAD - _RECORD_FRAMING)


class SendQueue:
    """The unacknowledged batches of one partition. Not thread-safe.

    Only the first batch is ever in flight, so a retry cannot be overtaken. It starts at the queue's sequence number,
    which advances when the batch is acknowledged.
    """

    def __init__(self, partition: TopicPartition, transaction: Transaction | None) -> None:
        self.partition = partition
        self._transaction = transaction
        self.batches: deque[Batch] = deque()
        self.in_flight = False
        self.retry_at = 0.0
        # The leader of the last attempt, and whether it had no capacity for it.
        self.leader = ""
        self.overloaded = False
        # Whether the next or current attempt has drawn on the retry budget.
        self.budgeted = False
        self.appended = 0
        self.completed = 0
        self.producer_id: int | None = transaction.producer.producer_id if transaction else None
        self._epoch = transaction.producer.producer_epoch if transaction else 0
        self._sequence = 0

    def append(self, pending: Pending, batch_size: int) -> bool:
        """Returns True if the record starts a new batch."""
        last = self.batches[-1] if self.batches else None
        is_new = last is None or last.sealed or last.wire_size + pending.wire_size > batch_size
        if is_new:
            self.batches.append(Batch(time.monotonic()))
        self.batches[-1].records.append(pending)
        self.batches[-1].size += pending.size
        self.appended += 1
        return is_new

    @property
    def epochs_exhausted(self) -> bool:
        return self._epoch > MAX_EPOCH

    def use_producer_id(self, producer_id: int) -> None:
        self.producer_id, self._epoch, self._sequence = producer_id, 0, 0

    def fit(self, limit: int) -> int:
        """Splits the first batch if it exceeds limit bytes and has never been sent. Returns its bytes."""
        batch = self.batches[0]
        if not batch.sealed and batch.wire_size > limit and len(batch.records) > 1:
            # Equal parts leave no small remainder, which would take a round trip of its own.
            part = batch.wire_size / math.ceil(batch.wire_size / limit)
            sizes = list(itertools.accumulate(each.wire_size for each in batch.records))
            self._split(max(1, bisect.bisect(sizes, part)), sealed=False)
        return self.batches[0].wire_size

    def start_attempt(self, leader: str) -> PartitionWrite:
        self.leader, self.overloaded = leader, False
        batch = self.batches[0]
        batch.sealed = self.in_flight = True
        return PartitionWrite(
            target=target(self.partition),
            records=RecordList(records=[pending.record for pending in batch.records]),
            producer=ProducerSequence(
                producer_id=self.producer_id, producer_epoch=self._epoch, base_sequence=self._sequence
            ),
        )

    def acknowledge(self) -> Batch:
        self.in_flight = self.budgeted = False
        self._sequence = (self._sequence + len(self.batches[0].records)) % _SEQUENCES
        return self.batches.popleft()

    def retry(self, error: AttemptError, partition_exists: bool) -> bool:
        """Records a failed attempt. Returns False if the first batch must be abandoned."""
        self.in_flight = False
        batch = self.batches[0]
        batch.last_error = error
        self.overloaded, self.budgeted = error.is_overload, False
        batch.maybe_written |= not error.definitely_not_written
        # A broker may learn of a new partition later than this client.
        if error.retriable or (error.reason in ("UNKNOWN_TOPIC", "UNKNOWN_PARTITION") and partition_exists):
            self.retry_at = time.monotonic() + error.backoff
            return True
        # The remaining remedies change sequence numbers, so the broker would not recognize a duplicate.
        if batch.maybe_written:
            return False
        if error.reason in _SEQUENCE_ERRORS and self._sequence > 0 and not self._transaction:
            self._bump_epoch()
            return True
        if error.reason in _CAUSED_BY_ONE_RECORD and len(batch.records) > 1:
            self._split(len(batch.records) // 2, sealed=True)
            return True
        return False

    def abandon(self) -> Batch:
        """Removes the first batch. The next epoch fences an attempt that may still be on its way."""
        batch = self.batches.popleft()
        batch.maybe_written |= self.in_flight
        self.in_flight = False
        # In a transaction, the next epoch names the next transaction, and the abort does the fencing.
        if batch.maybe_written and not self._transaction:
            self._bump_epoch()
        return batch

    def _split(self, count: int, sealed: bool) -> None:
        batch = self.batches.popleft()
        for part in (batch.records[count:], batch.records[:count]):
            self.batches.appendleft(Batch(batch.created, part, sum(each.size for each in part), sealed))

    def _bump_epoch(self) -> None:
        self._epoch += 1
        self._sequence = 0
