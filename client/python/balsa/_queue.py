import inspect
import threading
import time
from collections.abc import Callable, Iterable
from queue import SimpleQueue
from typing import Literal

from ._cluster import Cluster
from ._deadline import expired
from ._delivery import Acknowledgement, Delivery, check_range
from ._errors import AttemptError, BalsaError
from ._held_records import HeldRecords
from ._queue_calls import QueueCalls
from ._queue_worker import LockLost, QueueWorker, Runner, Take, UnusableHandler, log_lost_lock
from ._security import Security
from .v1 import queue_pb2

_MAX_RECORDS = 10_000
_MAX_CONCURRENCY = 1_000
# Bounds the time for which a cancelled call can still lock records.
_MAX_WAIT = 1.0
_NOT_AWAITED = "the handler is asynchronous; use balsa.aio.QueueConsumer"
_STARTS = {
    None: queue_pb2.QUEUE_START_UNSPECIFIED,
    "earliest": queue_pb2.QUEUE_START_EARLIEST,
    "latest": queue_pb2.QUEUE_START_LATEST,
}


class QueueConsumer:
    """Consumes one topic as a queue of a share group. The first receive creates the queue. Thread-safe.

    Args:
        bootstrap: one or more host:port, comma-separated or as a list.
        start: where the queue starts if this client creates it; None follows the group's share.auto.offset.reset.
        single_address: send all requests to the bootstrap address, for a proxy or port forward.
        security: turns on TLS and identifies the client; None for plaintext.
        client_id: names the client in quotas and in the rules of tests.
        timeout: seconds for which a call, or a worker's acknowledgement, is retried.
    """

    def __init__(
        self,
        bootstrap: str | Iterable[str],
        topic: str,
        *,
        group: str,
        start: Literal["earliest", "latest"] | None = None,
        single_address: bool = False,
        security: Security | None = None,
        client_id: str = "balsa-python",
        timeout: float = 60.0,
    ) -> None:
        if start not in _STARTS:
            raise ValueError(f"start is {start!r}; use 'earliest', 'latest' or None")
        self._timeout = timeout
        self._closed = threading.Event()
        self._cluster = Cluster(bootstrap, single_address, security, client_id=client_id)
        self._calls = QueueCalls(self._cluster, group, topic, _STARTS[start])

    def receive(self, max_records: int = 1, wait: float = 0.0) -> list[Delivery]:
        """Locks up to 10,000 records, and waits up to wait seconds for the first. The locks are not renewed."""
        check_range("max_records", max_records, 1, _MAX_RECORDS)
        until = time.monotonic() + wait
        deadline = time.monotonic() + self._timeout
        while True:
            try:
                received = self._calls.receive(max_records, max(0.0, min(until - time.monotonic(), _MAX_WAIT)))
                if received or expired(until):
                    return [each.delivery for each in received]
                deadline = time.monotonic() + self._timeout
            except AttemptError as error:
                if not error.retriable or expired(deadline):
                    raise _final(error) from None
                self._closed.wait(error.backoff)

    def acknowledge(self, acknowledgement: Acknowledgement) -> None:
        """Commits one acknowledgement. Raises STALE_RECEIPT if the delivery no longer holds its record."""
        if error := self.acknowledge_all([acknowledgement])[0]:
            raise error

    def acknowledge_all(self, acknowledgements: Iterable[Acknowledgement]) -> list[BalsaError | None]:
        """Commits any number of acknowledgements. Returns the error of each, or None, in order."""
        pending = dict(enumerate(acknowledgements))
        errors: list[BalsaError | None] = [None] * len(pending)
        deadline = time.monotonic() + self._timeout
        while pending:
            backoff = 0.0
            results = self._calls.acknowledge(list(pending.values())).errors
            for index, error in zip(list(pending), results, strict=True):
                if error and error.retriable and not expired(deadline):
                    backoff = max(backoff, error.backoff)
                else:
                    errors[index] = _final(error) if error else None
                    del pending[index]
            self._closed.wait(backoff)
        return errors

    def work(
        self, handler: Callable[[Delivery], object], concurrency: int = 1, on_lock_lost: LockLost = log_lost_lock
    ) -> QueueWorker:
        """Starts a worker, which renews locks while its handlers run. Close it before this consumer.

        Args:
            handler: returning accepts the record. Reject dead-letters it, and RetryAfter releases it with a delay. Any
                other exception releases it with the group's backoff, and with its message as the reason.
            concurrency: the number of threads that run the handler, 1 to 1,000.
            on_lock_lost: called once for a handled delivery whose renewal or acknowledgement has failed for good, so
                that another consumer may process the record. Must not block; an exception stops the worker.
        """
        if inspect.iscoroutinefunction(handler):
            raise TypeError(_NOT_AWAITED)
        return self._work(lambda: _Threads(handler, concurrency), concurrency, on_lock_lost)

    def close(self) -> None:
        """Disconnects. Records that are not acknowledged are delivered again when their locks expire."""
        self._cluster.close()
        self._closed.set()

    def __enter__(self) -> "QueueConsumer":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _work(self, runner: Callable[[], Runner], concurrency: int, on_lock_lost: LockLost) -> QueueWorker:
        check_range("concurrency", concurrency, 1, _MAX_CONCURRENCY)
        return QueueWorker(self._calls, HeldRecords(concurrency, self._timeout), runner(), on_lock_lost)


class _Threads:
    """Runs handlers on daemon threads, so that an abandoned one does not delay the interpreter's exit."""

    def __init__(self, handler: Callable[[Delivery], object], count: int) -> None:
        self._handler = handler
        self._count = count
        self._jobs: SimpleQueue[Take | None] = SimpleQueue()
        for _ in range(count):
            threading.Thread(target=self._run, name="balsa-queue-handler", daemon=True).start()

    def start(self, take: Take) -> None:
        self._jobs.put(take)

    def end(self) -> None:
        for _ in range(self._count):
            self._jobs.put(None)

    def _run(self) -> None:
        while take := self._jobs.get():
            if not (job := take()):
                continue
            delivery, done = job
            try:
                if inspect.isawaitable(self._handler(delivery)):
                    raise UnusableHandler(_NOT_AWAITED)
            except BaseException as error:
                done(error)
            else:
                done(None)


def _final(error: AttemptError) -> BalsaError:
    if error.retriable:
        return BalsaError("TIMEOUT", f"no broker completed the request in time; last error: {error.message}", False)
    return BalsaError(error.reason, error.message, error.definitely_not_written)
