import asyncio
import contextlib
import functools
import logging
import threading
import time
from collections.abc import Callable, Iterator
from typing import Protocol

from ._delivery import Acknowledgement, Delivery, Reject, RetryAfter
from ._errors import AttemptError, BalsaError
from ._held_records import Held, HeldRecords, Outgoing
from ._queue_calls import QueueCalls

log = logging.getLogger("balsa")

Done = Callable[[BaseException | None], None]
# Called right before a handler starts. Returns None if no record may start any more.
Take = Callable[[], tuple[Delivery, Done] | None]
LockLost = Callable[[Delivery, BalsaError], object]

# Short, because stopping awaits the response: a cancelled request could leave records locked.
_RECEIVE_WAIT = 1.0
_TICK = 0.1


class UnusableHandler(TypeError):
    """Stops the worker, which would otherwise use up the deliveries of every record."""


class Runner(Protocol):
    """Runs the handlers of a worker. The methods are called on any thread and must not block."""

    def start(self, take: Take) -> None: ...

    def end(self) -> None: ...


def log_lost_lock(delivery: Delivery, error: BalsaError) -> None:
    log.warning("Lost the lock of %s: %s", delivery, error)


class QueueWorker:
    """A running worker, from QueueConsumer.work. Thread-safe.

    It outlasts broker outages, and stops on a permanent error, such as a denied or deleted topic.
    """

    def __init__(self, calls: QueueCalls, records: HeldRecords, runner: Runner, on_lock_lost: LockLost) -> None:
        self._calls = calls
        self._runner = runner
        self._on_lock_lost = on_lock_lost
        self._stopping = threading.Event()
        self._ended = threading.Event()
        # Guards the fields below.
        self._changed = threading.Condition()
        self._records = records
        self._receiving = True
        # Calls of runner.start that have not taken their record yet.
        self._offered = 0
        self._failure: BaseException | None = None
        for loop in self._receive, self._acknowledge, self._renew_and_retry:
            threading.Thread(target=self._guard, args=[loop], name="balsa-queue", daemon=True).start()

    def stop(self) -> None:
        """Starts no more handlers, and does not block. The worker ends when the running ones are acknowledged."""
        with self._update():
            self._stopping.set()

    def wait(self) -> None:
        """Blocks until the worker has ended. Raises the error that stopped it, unless another call has."""
        self._ended.wait()
        with self._changed:
            failure, self._failure = self._failure, None
        if failure:
            raise failure

    def close(self, timeout: float = 30.0) -> None:
        """Calls stop and wait. After the timeout, it lets the remaining locks expire and raises TIMEOUT."""
        self.stop()
        try:
            self._ended.wait(min(timeout, threading.TIMEOUT_MAX))
        finally:
            with self._update():
                if left := len(self._records):
                    message = f"the worker closed with {left} unacknowledged records; allow it more time"
                    self._fail(BalsaError("TIMEOUT", message, False))
                self._end()
        self.wait()

    def __enter__(self) -> "QueueWorker":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _receive(self) -> None:
        failures = 0
        while demand := self._await_demand():
            try:
                deliveries = self._calls.receive(demand, _RECEIVE_WAIT, concurrent=True)
            except AttemptError as error:
                if not error.retriable:
                    self._fail(error)
                failures += 1
                self._stopping.wait(min(error.backoff * failures, 1.0))
                continue
            failures = 0
            with self._update():
                for delivery in deliveries:
                    self._records.add(delivery, time.monotonic())
        with self._update():
            self._receiving = False

    def _await_demand(self) -> int:
        """Returns 0 when the worker stops."""

        def demand() -> int:
            # Surplus offers mean that the runner is stuck, as on a blocked event loop.
            return 0 if self._offered > self._records.startable() else self._records.demand()

        with self._update():
            self._records.requesting = False
        with self._changed:
            self._changed.wait_for(lambda: self._stopping.is_set() or demand())
            self._records.requesting = not self._stopping.is_set()
            return demand() if self._records.requesting else 0

    def _take(self) -> tuple[Delivery, Done] | None:
        with self._update():
            self._offered -= 1
            held = None if self._ended.is_set() else self._records.start(time.monotonic())
        return (held.delivery, functools.partial(self._finish, held)) if held else None

    def _finish(self, held: Held, error: BaseException | None) -> None:
        def finish() -> None:
            is_shutdown = isinstance(error, asyncio.CancelledError) and self._stopping.is_set()
            if is_shutdown or isinstance(error, UnusableHandler):
                outcome = Acknowledgement(held.delivery.receipt, "return")
            else:
                outcome = _outcome(held.delivery, error)
            with self._update():
                self._records.finish(held, outcome, time.monotonic())

        if isinstance(error, (SystemExit, KeyboardInterrupt, UnusableHandler)):
            self._fail(error)
        self._guard(finish)

    def _acknowledge(self) -> None:
        while not self._ended.is_set():
            with self._changed:
                self._changed.wait_for(lambda: self._ended.is_set() or self._records.has_unsent())
                batch = self._records.take_unsent()
            self._send(batch)

    def _renew_and_retry(self) -> None:
        # Retries take this path, so that an unavailable partition does not hold up the outcomes of the others.
        while not self._ended.wait(_TICK):
            with self._update():
                lapsed = self._records.take_lapsed(time.monotonic())
                batch = self._records.take_due(time.monotonic())
            if lapsed:
                log.warning(
                    "Returned %d records unprocessed, because their locks may have expired. If this repeats, the"
                    " network or this process is too slow; raise share.record.lock.duration.ms",
                    lapsed,
                )
            self._send(batch)

    def _send(self, batch: list[Outgoing]) -> None:
        if not batch or self._ended.is_set():
            return
        errors, lock_duration = self._calls.acknowledge([sent.acknowledgement for sent in batch])
        with self._update():
            for sent, error in zip(batch, errors, strict=True):
                lost = self._records.settle(sent, error, lock_duration, time.monotonic())
                if lost and error and not self._ended.is_set():
                    try:
                        self._on_lock_lost(sent.held.delivery, error)
                    except BaseException as failure:
                        # Stops in order, so that the other records keep their outcomes.
                        self._fail(failure)

    def _guard(self, action: Callable[[], None]) -> None:
        try:
            action()
        except BaseException as error:
            with self._update():
                self._fail(error)
                self._end()

    def _fail(self, error: BaseException) -> None:
        with self._update():
            if self._failure is None and not self._ended.is_set():
                log.error("The queue worker stops: %s", error)
                self._failure = error
            self._stopping.set()

    def _end(self) -> None:
        if not self._ended.is_set():
            self._ended.set()
            self._runner.end()

    @contextlib.contextmanager
    def _update(self) -> Iterator[None]:
        """Makes a change under the lock, and starts what it allows."""
        with self._changed:
            yield
            self._records.stopping = self._stopping.is_set()
            self._records.advance(time.monotonic())
            while not self._ended.is_set() and self._offered < self._records.startable():
                self._offered += 1
                self._runner.start(self._take)
            if not self._receiving and not self._records:
                self._end()
            self._changed.notify_all()


def _outcome(delivery: Delivery, error: BaseException | None) -> Acknowledgement:
    if error is None:
        return Acknowledgement(delivery.receipt)
    try:
        reason = str(error) or type(error).__name__
    except Exception:
        reason = type(error).__name__
    if isinstance(error, Reject):
        return Acknowledgement(delivery.receipt, "reject", reason)
    if isinstance(error, RetryAfter):
        return Acknowledgement(delivery.receipt, "release", reason, error.delay)
    log.warning("The handler failed on %s", delivery, exc_info=error)
    return Acknowledgement(delivery.receipt, "release", reason)
