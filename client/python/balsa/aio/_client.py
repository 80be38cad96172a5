import asyncio
import functools
import time
from collections.abc import Callable, Coroutine, Iterable, Mapping
from typing import Any, Concatenate, Generic, ParamSpec, Protocol, TypeVar, cast

from ._workers import Job, Workers


class _Closeable(Protocol):
    def close(self) -> None: ...


Core = TypeVar("Core", bound=_Closeable)
Self = TypeVar("Self", bound="Client[Any]")
P = ParamSpec("P")
T = TypeVar("T")

_TIME_SLICE = 0.002


class Client(Generic[Core]):
    """Runs a blocking client, its core, on threads of its own. Used by the tasks of one event loop."""

    def __init__(self, workers: Workers, create: Callable[[], Core]) -> None:
        self._workers = workers
        # Constructors read certificate files.
        self._creation = workers.submit(create)
        self._yield_at = 0.0

    async def close(self) -> None:
        """Disconnects. If cancelled, it completes in the background."""
        await self._start_close().result()

    async def __aenter__(self: Self) -> Self:
        try:
            await self._creation.result()
        except asyncio.CancelledError:
            self._start_close()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    @property
    def _core(self) -> Core:
        """Blocks until the creation has ended, and raises its error."""
        return self._creation.future.result()

    def _start_close(self) -> Job[None]:
        # The calls that occupy the other threads may end only by this one.
        return Workers().submit(lambda: self._core.close())

    def _submit(self, action: Callable[[], T]) -> Job[T]:
        return self._workers.submit(action)

    async def _share_loop(self) -> None:
        """Lets other tasks and cancellation interrupt a series of calls that never have to wait."""
        if (now := time.monotonic()) >= self._yield_at:
            self._yield_at = now + _TIME_SLICE
            await asyncio.sleep(0)


def delegate(method: Callable[Concatenate[Any, P], T]) -> Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]:
    """Turns a method of the core into a coroutine method with the same signature and documentation."""

    @functools.wraps(method)
    async def call(self: Client[Any], *arguments: Any, **options: Any) -> T:
        positional: Any = [snapshot(value) for value in arguments]
        named: Any = {name: snapshot(value) for name, value in options.items()}
        return await self._submit(lambda: method(self._core, *positional, **named)).result_or_cancel()

    return cast("Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]", call)


def with_parameters_of(
    model: Callable[Concatenate[Any, P], None],
) -> Callable[[Callable[..., None]], Callable[Concatenate[Any, P], None]]:
    """Declares, for help and type checkers, that a constructor passes its arguments on to the model."""
    decorator: Any = functools.wraps(model)
    return cast("Callable[[Callable[..., None]], Callable[Concatenate[Any, P], None]]", decorator)


def snapshot(value: Any) -> Any:
    """Copies a collection, which other tasks may change before a thread reads it."""
    if isinstance(value, Mapping):
        return dict(value)
    return list(value) if isinstance(value, Iterable) and not isinstance(value, (str, bytes, tuple)) else value
