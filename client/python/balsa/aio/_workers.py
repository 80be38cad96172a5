import asyncio
import contextlib
import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, Generic, TypeVar

from .._deadline import cancellation

T = TypeVar("T")

_IDLE_SECONDS = 1.0


def call_soon(loop: asyncio.AbstractEventLoop, callback: Callable[[], object]) -> None:
    """Schedules a callback from any thread, unless the loop is closed."""
    with contextlib.suppress(RuntimeError):
        loop.call_soon_threadsafe(callback)


class Job(Generic[T]):
    """A blocking call. Unlike a task, it outlives the cancellation of its caller and the shutdown of the loop."""

    def __init__(self, action: Callable[[], T], nestable: bool) -> None:
        self.nestable = nestable
        self.future: Future[T] = Future()
        self._action = action
        self._cancelled = threading.Event()
        self._done: asyncio.Event | None = None

    def run(self) -> None:
        if not self.future.set_running_or_notify_cancel():
            return
        token = cancellation.set(self._cancelled)
        try:
            self.future.set_result(self._action())
        except BaseException as error:
            self.future.set_exception(error)
        finally:
            cancellation.reset(token)

    def expire(self) -> None:
        """Lets the call time out after its request in flight, which a later call could otherwise overtake."""
        self._cancelled.set()

    async def wait(self) -> None:
        """Waits until the call has ended. Cancellation does not affect the call."""
        if self.future.done():
            return
        if self._done is None:
            loop = asyncio.get_running_loop()
            done = self._done = asyncio.Event()
            self.future.add_done_callback(lambda _: call_soon(loop, done.set))
        await self._done.wait()

    async def result(self) -> T:
        await self.wait()
        return self.future.result()

    async def result_or_cancel(self) -> T:
        """Like result, but a cancellation drops the call, or expires it if it has started."""
        try:
            return await self.result()
        finally:
            self.future.cancel()
            self.expire()


class Workers:
    """Starts jobs in order, on threads that exist only while they are needed.

    A ThreadPoolExecutor would delay the interpreter's exit for abandoned calls, and cannot nest jobs.
    """

    def __init__(self, max_threads: int = 32) -> None:
        self._max_threads = max_threads
        # Guards the fields below.
        self._changed = threading.Condition()
        self._queue: deque[Job[Any]] = deque()
        self._running: list[Job[Any]] = []
        self._threads = 0

    def submit(self, action: Callable[[], T], nestable: bool = True) -> Job[T]:
        job = Job(action, nestable)
        with self._changed:
            if self._threads < min(self._max_threads, len(self._queue) + len(self._running) + 1):
                threading.Thread(target=self._work, name="balsa-aio", daemon=True).start()
                self._threads += 1
            self._queue.append(job)
            self._changed.notify()
        return job

    def unfinished(self) -> Job[Any] | None:
        """Returns the oldest job that has not ended."""
        with self._changed:
            return next((job for jobs in (self._running, self._queue) for job in jobs if not job.future.done()), None)

    def serve_until(self, future: Future[T]) -> T:
        """Blocks the current job until the future completes, and meanwhile runs nestable jobs on its thread."""
        future.add_done_callback(self._notify)
        while job := self._next_nestable(future):
            job.run()
        return future.result()

    def _next_nestable(self, future: Future[Any]) -> Job[Any] | None:
        with self._changed:
            while not future.done():
                if job := next((job for job in self._queue if job.nestable), None):
                    self._queue.remove(job)
                    return job
                self._changed.wait()
            return None

    def _notify(self, _: object) -> None:
        with self._changed:
            self._changed.notify_all()

    def _work(self) -> None:
        while True:
            with self._changed:
                if not self._changed.wait_for(lambda: self._queue, _IDLE_SECONDS):
                    self._threads -= 1
                    return
                job = self._queue.popleft()
                self._running.append(job)
            job.run()
            with self._changed:
                self._running.remove(job)
