import asyncio
import inspect
import logging
import math
import sys
import time
from collections.abc import AsyncIterator, Callable, Iterable
from contextvars import ContextVar, copy_context
from typing import Any, TypeVar

from .. import _consumer as blocking
from .._consumer import RebalanceCallback
from .._errors import BalsaError
from .._records import ConsumerRecord, TopicPartition
from ._client import Client, delegate, snapshot, with_parameters_of
from ._workers import Job, Workers

T = TypeVar("T")
log = logging.getLogger("balsa")

# The task of the rebalance callback that the current task is, or descends from.
_enclosing_callback: ContextVar[object] = ContextVar("enclosing_callback", default=None)


class Consumer(Client[blocking.Consumer]):
    """balsa.Consumer for asyncio, with the same options.

    One task at a time may poll or iterate. Other tasks may call the other methods meanwhile; those calls run in order,
    and no record is returned while one of them is in progress.
    """

    @with_parameters_of(blocking.Consumer.__init__)
    def __init__(self, *arguments: Any, **options: Any) -> None:
        # The core belongs to this thread while it has a job, and otherwise to the event loop.
        super().__init__(Workers(max_threads=1), lambda: blocking.Consumer(*arguments, **options))
        # Kept until a poll has seen its outcome.
        self._maintenance: Job[None] | None = None
        self._maintenance_due = 0.0
        self._callback: object = None
        self._polling = False
        self._closing = False

    commit = delegate(blocking.Consumer.commit)
    group_offsets = delegate(blocking.Consumer.group_offsets)
    position = delegate(blocking.Consumer.position)
    seek = delegate(blocking.Consumer.seek)
    seek_to_beginning = delegate(blocking.Consumer.seek_to_beginning)
    seek_to_end = delegate(blocking.Consumer.seek_to_end)
    seek_to_committed = delegate(blocking.Consumer.seek_to_committed)
    pause = delegate(blocking.Consumer.pause)
    resume = delegate(blocking.Consumer.resume)
    assignment = delegate(blocking.Consumer.assignment)

    async def subscribe(
        self,
        topics: str | Iterable[str],
        *,
        on_assign: RebalanceCallback = blocking._ignore,
        on_revoke: RebalanceCallback = blocking._ignore,
        on_lost: RebalanceCallback = blocking._ignore,
    ) -> None:
        """Like balsa.Consumer.subscribe. Callbacks may be coroutine functions, and run in tasks of their own.

        Cancelling a poll does not cancel its callback: the next poll waits for it, and raises its exception.
        """
        names = snapshot(topics)
        assigned, revoked, lost = map(self._on_loop, (on_assign, on_revoke, on_lost))
        await self._reassign(lambda: self._core.subscribe(names, on_assign=assigned, on_revoke=revoked, on_lost=lost))

    async def assign(self, partitions: Iterable[TopicPartition]) -> None:
        """Reads exactly these partitions, without joining the group. Those already assigned keep their positions."""
        wanted = list(partitions)
        await self._reassign(lambda: self._core.assign(wanted))

    async def unsubscribe(self) -> None:
        """Gives up all partitions, and leaves the group."""
        await self._reassign(lambda: self._core.unsubscribe())

    async def poll(self, timeout: float = 1.0, max_records: int = 500) -> list[ConsumerRecord]:
        """Like balsa.Consumer.poll. A cancelled call has taken no records."""
        if self._closing:
            raise BalsaError("CLOSED", "the consumer is closed; create a new one")
        return await self._poll(time.monotonic() + timeout, max_records, None)

    def __aiter__(self) -> AsyncIterator[ConsumerRecord]:
        """Like iterating a balsa.Consumer. A cancelled anext has taken no record, and leaves the iterator usable."""
        return _Records(self)

    async def close(self) -> None:
        """Like balsa.Consumer.close. If cancelled or called by a rebalance callback, it completes in the background."""
        job = self._start_close()
        if not self._in_callback:
            await job.result()

    def _start_close(self) -> Job[None]:
        self._closing = True
        failing = sys.exc_info()[0] is not None
        unseen, self._maintenance = self._maintenance, None

        def close() -> None:
            if unseen and (error := unseen.future.exception()):
                log.warning("The last poll before close failed: %r", error)
            if failing:
                self._core._auto_commit_interval = None
            self._core.close()

        return self._submit(close, nestable=False)

    def _submit(self, action: Callable[[], T], nestable: bool = True) -> Job[T]:
        if self._maintenance:
            self._core._wake.set()
        return self._workers.submit(action, nestable)

    async def _reassign(self, action: Callable[[], None]) -> None:
        self._check_outside_callback()
        await self._submit(action, nestable=False).result()

    async def _poll(self, deadline: float, max_records: int, iterator: object) -> list[ConsumerRecord]:
        self._check_outside_callback()
        if self._polling:
            raise RuntimeError("another task is already polling this consumer; cancel it or wait for it")
        self._polling = True
        try:
            await self._share_loop()
            if not await self._acquire():
                return []
            core = self._core
            core._begin_poll(max_records, iterator)
            # No await may follow a _take that found records, or a cancellation would lose them.
            current = not core._wake.is_set() and time.monotonic() < self._maintenance_due
            if current and (records := core._take(max_records)):
                return records
            wait = 0.0
            while await self._maintain(wait):
                records = core._take(max_records)
                if records or (wait := deadline - time.monotonic()) <= 0:
                    return records
            return []
        finally:
            self._polling = False

    async def _acquire(self) -> bool:
        """Waits until the event loop may use the core, up to its next await. Returns False after close."""
        while not self._closing and (job := self._workers.unfinished()):
            await job.wait()
        finished, self._maintenance = self._maintenance, None
        if finished:
            finished.future.result()
        return not self._closing

    async def _maintain(self, wait: float) -> bool:
        """Runs the blocking part of a poll once there is news or after wait seconds, and then acquires the core."""

        def maintain() -> None:
            core = self._core
            core._wake.wait(min(wait, blocking._TICK))
            core._wake.clear()
            if not self._closing:
                core._maintain()
            self._maintenance_due = time.monotonic() + blocking._TICK

        self._maintenance_due = 0.0
        self._maintenance = self._workers.submit(maintain, nestable=False)
        return await self._acquire()

    def _on_loop(self, callback: RebalanceCallback) -> RebalanceCallback:
        """Adapts a callback for the core's thread, which serves the calls of all tasks while it waits for it."""
        if callback is blocking._ignore:
            return callback
        loop, context = asyncio.get_running_loop(), copy_context()

        async def run(partitions: list[TopicPartition]) -> None:
            self._callback = asyncio.current_task()
            _enclosing_callback.set(self._callback)
            try:
                if inspect.isawaitable(result := callback(partitions)):
                    await result
            finally:
                self._callback = None

        def call(partitions: list[TopicPartition]) -> None:
            self._workers.serve_until(context.run(lambda: asyncio.run_coroutine_threadsafe(run(partitions), loop)))

        return call

    @property
    def _in_callback(self) -> bool:
        return self._callback is not None and self._callback is _enclosing_callback.get()

    def _check_outside_callback(self) -> None:
        if self._in_callback:
            raise RuntimeError("a rebalance callback cannot poll or change the subscription")


class _Records(AsyncIterator[ConsumerRecord]):
    """Iterates a consumer. An asynchronous generator would end at its first cancellation."""

    def __init__(self, consumer: Consumer) -> None:
        self._consumer = consumer

    async def __anext__(self) -> ConsumerRecord:
        if records := await self._consumer._poll(math.inf, 1, self):
            return records[0]
        raise StopAsyncIteration
