import contextlib
import threading
import time
import uuid
from collections.abc import Iterator
from enum import Enum

from ._cluster import Cluster
from ._deadline import wait_until
from ._errors import BalsaError
from ._records import MAX_COMMIT_OFFSETS, GroupOffsets, offset_commits
from ._send_queue import Transaction
from ._sender import Sender
from .v1 import transaction_pb2 as pb
from .v1.common_pb2 import TransactionalProducer
from .v1.offset_pb2 import CommitOffsetsRequest, CommitOffsetsResponse


class _State(Enum):
    """The values complete the message of a call in the wrong state."""

    NEW = "before init_transactions"
    READY = "between transactions; call begin_transaction"
    OPEN = "in a transaction; commit or abort it first"
    COMMITTING = "until the commit has completed; call commit_transaction again"
    ABORTING = "until the abort has completed; call abort_transaction again"


class Transactions:
    """The transactions of one producer; see transaction.proto for the protocol. Thread-safe."""

    def __init__(self, cluster: Cluster, sender: Sender, transactional_id: str, timeout: float) -> None:
        self.id = transactional_id
        self._cluster = cluster
        self._sender = sender
        self._init_request = pb.InitTransactionsRequest(
            transactional_id=transactional_id,
            transaction_timeout_ms=round(timeout * 1000),
            instance_id=str(uuid.uuid4()),
        )
        # Held during init, commit and abort.
        self._control = threading.Lock()
        # Guards the fields below. Event loops take it, so its holder must not block.
        self._changed = threading.Condition()
        self._state = _State.NEW
        self._current = Transaction(TransactionalProducer())
        self._writers = 0
        self._commit_sequence = 0

    @property
    def is_open(self) -> bool:
        error = self._current.error
        return self._state in (_State.OPEN, _State.ABORTING) and not (error and error.fatal)

    def check_uninitialized(self, method: str) -> None:
        if self._state is not _State.NEW:
            raise BalsaError("ILLEGAL_STATE", f"{method} cannot be called after init_transactions")

    def init(self, timeout: float) -> None:
        with self._control:
            self.check_uninitialized("init_transactions")
            deadline = time.monotonic() + timeout
            try:
                self._cluster.refresh((), timeout)
                response = self._cluster.request(
                    self._init_request, pb.InitTransactionsResponse, deadline - time.monotonic()
                )
            except BalsaError as error:
                error.fatal = error.reason != "TIMEOUT"
                raise
            self._advance(response.producer_id, response.producer_epoch)

    def begin(self) -> None:
        with self._changed:
            self._require("begin_transaction", _State.READY)
            self._state = _State.OPEN

    @contextlib.contextmanager
    def writing(self, method: str) -> Iterator[Transaction]:
        """Keeps the transaction from ending. If the block fails, the transaction can no longer commit."""
        with self._changed:
            self._require(method, _State.OPEN)
            transaction = self._current
            transaction.raise_error()
            self._writers += 1
        try:
            yield transaction
        except BalsaError as error:
            raise transaction.fail(error) from None
        except BaseException as error:
            transaction.fail(BalsaError("TRANSACTION_ABORTED", f"{method} failed with {error!r}"))
            raise
        finally:
            with self._changed:
                self._writers -= 1
                self._changed.notify_all()

    def send_offsets(self, offsets: GroupOffsets, timeout: float) -> None:
        deadline = time.monotonic() + timeout
        with self.writing("send_offsets") as transaction:
            commits = offset_commits(offsets)
            for start in range(0, len(commits), MAX_COMMIT_OFFSETS):
                with self._changed:
                    self._commit_sequence += 1
                    request = CommitOffsetsRequest(
                        group=offsets.group,
                        member_id=offsets.member_id,
                        member_epoch=offsets.member_epoch,
                        offsets=commits[start:][:MAX_COMMIT_OFFSETS],
                        commit_sequence=self._commit_sequence,
                        transaction=transaction.producer,
                    )
                self._cluster.request(request, CommitOffsetsResponse, deadline - time.monotonic())

    def commit(self, timeout: float) -> None:
        deadline = time.monotonic() + timeout
        with self._control:
            is_retry = self._enter("commit_transaction", _State.COMMITTING)
            try:
                if not self._drain(deadline):
                    self._current.fail(BalsaError("TIMEOUT", "the transaction's records are still in flight"))
                self._current.raise_error()
            except BaseException:
                self._state = _State.COMMITTING if is_retry else _State.OPEN
                raise
            try:
                self._end(pb.TRANSACTION_OUTCOME_COMMIT, deadline)
            except BalsaError as error:
                if error.reason == "TIMEOUT" and (is_retry or not error.definitely_not_written):
                    raise BalsaError("TIMEOUT", f"{error.message}; call commit_transaction again", False) from None
                self._state = _State.OPEN
                if error.reason in ("TIMEOUT", "TRANSACTION_ABORTED"):
                    raise self._current.fail(BalsaError(error.reason, error.message)) from None
                definite = error.definitely_not_written and not is_retry
                raise self._current.fail(BalsaError(error.reason, error.message, definite), fatal=True) from None

    def abort(self, timeout: float) -> None:
        deadline = time.monotonic() + timeout
        with self._control:
            self._enter("abort_transaction", _State.ABORTING)
            self._current.fail(BalsaError("TRANSACTION_ABORTED", "the application aborted the transaction"))
            try:
                if not self._drain(deadline):
                    raise BalsaError("TIMEOUT", "the transaction's records are still in flight")
                self._end(pb.TRANSACTION_OUTCOME_ABORT, deadline)
            except BalsaError as error:
                if error.reason == "TIMEOUT":
                    raise BalsaError("TIMEOUT", f"{error.message}; call abort_transaction again", False) from None
                raise self._current.fail(error, fatal=True) from None

    def commit_or_abort(self, timeout: float) -> None:
        try:
            self.commit(timeout)
        except BaseException:
            self.abort_if_open(timeout)
            raise

    def abort_if_open(self, timeout: float) -> None:
        if self.is_open:
            self.abort(timeout)

    def _enter(self, method: str, ending: _State) -> bool:
        """Changes the state. Returns whether the call repeats one whose outcome is unknown."""
        with self._changed:
            self._require(method, _State.OPEN, ending)
            previous, self._state = self._state, ending
            return previous is ending

    def _require(self, method: str, *allowed: _State) -> None:
        if self._current.error and self._current.error.fatal:
            self._current.raise_error()
        if self._state not in allowed:
            raise BalsaError("ILLEGAL_STATE", f"{method} cannot be called {self._state.value}")

    def _drain(self, deadline: float) -> bool:
        """Waits until every write of the transaction has completed."""
        with self._changed:
            if not wait_until(self._changed, lambda: self._writers == 0, deadline):
                return False
        return self._sender.flush(deadline - time.monotonic())

    def _end(self, outcome: "pb.TransactionOutcome", deadline: float) -> None:
        request = pb.EndTransactionRequest(transaction=self._current.producer, outcome=outcome)
        response = self._cluster.request(request, pb.EndTransactionResponse, deadline - time.monotonic())
        self._advance(response.producer_id, response.producer_epoch)

    def _advance(self, producer_id: int, epoch: int) -> None:
        producer = TransactionalProducer(transactional_id=self.id, producer_id=producer_id, producer_epoch=epoch)
        transaction = Transaction(producer)
        self._sender.begin(transaction)
        with self._changed:
            self._current, self._state = transaction, _State.READY
