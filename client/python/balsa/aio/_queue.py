import asyncio
import contextlib
import contextvars
import inspect
from collections.abc import Awaitable, Callable
from typing import Any

from .. import _queue as blocking
from .._delivery import Delivery
from .._errors import BalsaError
from .._queue_worker import Done, LockLost, UnusableHandler, log_lost_lock
from ._client import Client, delegate, with_parameters_of
from ._workers import Workers, call_soon

Handler = Callable[[Delivery], Awaitable[object]]


class QueueConsumer(Client[blocking.QueueConsumer]):
    """balsa.QueueConsumer for asyncio. A cancelled receive may leave records locked until their locks expire."""

    @with_parameters_of(blocking.QueueConsumer.__init__)
    def __init__(self, *arguments: Any, **options: Any) -> None:
        # Enough threads that waiting receives do not hold up acknowledgements.
        super().__init__(Workers(max_threads=1_000), lambda: blocking.QueueConsumer(*arguments, **options))

    receive = delegate(blocking.QueueConsumer.receive)
    acknowledge = delegate(blocking.QueueConsumer.acknowledge)
    acknowledge_all = delegate(blocking.QueueConsumer.acknowledge_all)

    async def work(
        self,
        handler: Handler,
        concurrency: int = 1,
        on_lock_lost: LockLost = log_lost_lock,
        shutdown_timeout: float = 30.0,
    ) -> None:
        """Runs a worker as in balsa.QueueConsumer.work, until it is cancelled or raises a permanent error.

        Each handler is a task, and on_lock_lost is a callback of the event loop. A cancellation takes effect when the
        records that the worker holds are handled and acknowledged. After shutdown_timeout seconds, or a second
        cancellation, the handlers are cancelled and their locks expire.
        """
        core = await self._creation.result()
        loop = asyncio.get_running_loop()
        tasks = _Tasks(handler)

        def report(delivery: Delivery, error: BalsaError) -> None:
            call_soon(loop, lambda: on_lock_lost(delivery, error))

        worker = core._work(lambda: tasks, concurrency, report)
        try:
            await tasks.ended.wait()
            worker.wait()
        except asyncio.CancelledError:
            worker.stop()
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(tasks.ended.wait(), shutdown_timeout)
            raise
        finally:
            # The worker has logged the error, which must not replace a cancellation.
            with contextlib.suppress(BalsaError):
                worker.close(0)


class _Tasks:
    """Runs handlers on the current event loop, and cancels those that outlast the worker."""

    def __init__(self, handler: Handler) -> None:
        self.ended = asyncio.Event()
        self._handler = handler
        self._loop = asyncio.get_running_loop()
        self._context = contextvars.copy_context()
        self._running: dict[asyncio.Task[None], Done] = {}

    def start(self, delivery: Delivery, done: Done) -> None:
        self._loop.call_soon_threadsafe(self._start, delivery, done, context=self._context)

    def end(self) -> None:
        call_soon(self._loop, self._end)

    def _start(self, delivery: Delivery, done: Done) -> None:
        task = self._loop.create_task(self._handle(delivery))
        self._running[task] = done
        task.add_done_callback(self._finish)

    async def _handle(self, delivery: Delivery) -> None:
        result = self._handler(delivery)
        if not inspect.isawaitable(result):
            raise UnusableHandler("the handler is not asynchronous; declare it with async def")
        await result

    def _finish(self, task: "asyncio.Task[None]") -> None:
        self._running.pop(task)(asyncio.CancelledError() if task.cancelled() else task.exception())

    def _end(self) -> None:
        for task in self._running:
            task.cancel()
        self.ended.set()
