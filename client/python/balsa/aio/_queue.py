import asyncio
import contextlib
import contextvars
import inspect
from collections.abc import Awaitable, Callable
from typing import Any

from .. import _queue as blocking
from .._delivery import Delivery
from .._errors import BalsaError
from .._queue_worker import Done, LockLost, Take, UnusableHandler, log_lost_lock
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
        running handlers have ended and are acknowledged. After shutdown_timeout seconds, or a second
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
        self._running: set[asyncio.Task[BaseException | None]] = set()

    def start(self, take: Take) -> None:
        self._loop.call_soon_threadsafe(self._start, take, context=self._context)

    def end(self) -> None:
        call_soon(self._loop, self._end)

    def _start(self, take: Take) -> None:
        done: Done | None = None

        async def handle() -> BaseException | None:
            nonlocal done
            if not (job := take()):
                return None
            delivery, done = job
            return await self._handle(delivery)

        def finish(task: "asyncio.Task[BaseException | None]") -> None:
            self._running.remove(task)
            if done:
                done(asyncio.CancelledError() if task.cancelled() else task.result())
            elif task.cancelled() and not self.ended.is_set():
                self._start(take)

        task = self._loop.create_task(handle())
        self._running.add(task)
        task.add_done_callback(finish)

    async def _handle(self, delivery: Delivery) -> BaseException | None:
        """Returns the error, because a task that raises SystemExit ends the loop with all other handlers."""
        try:
            result = self._handler(delivery)
            if not inspect.isawaitable(result):
                raise UnusableHandler("the handler is not asynchronous; declare it with async def")
            await result
        except BaseException as error:
            return error
        return None

    def _end(self) -> None:
        for task in self._running:
            task.cancel()
        self.ended.set()
