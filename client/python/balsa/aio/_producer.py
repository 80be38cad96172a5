import asyncio
import concurrent.futures
import contextlib
import time
from collections import defaultdict, deque
from collections.abc import AsyncIterator, Callable, Sequence
from functools import partial
from typing import Any, Literal, NamedTuple

from .. import _producer as blocking
from .._errors import BalsaError
from .._records import GroupOffsets, Header, RecordMetadata
from .._transactions import Transactions
from .._window import REQUEST_TIMEOUT
from ._client import Client, delegate, with_parameters_of
from ._workers import Job, Workers, call_soon

_Kind = Literal["init", "commit", "abort"]


class _Transition(NamedTuple):
    """A change of the transactional state. Cancellation does not interrupt it."""

    kind: _Kind
    job: Job[None]


class Producer(Client[blocking.Producer]):
    """balsa.Producer for asyncio, with the same options. Any number of tasks may send and append.

    A cancelled init_transactions, commit_transaction or abort_transaction completes in the background. The next call
    of the same method, or the start of the next transaction, waits for it and raises its error.
    """

    @with_parameters_of(blocking.Producer.__init__)
    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(Workers(), lambda: blocking.Producer(*arguments, **options))
        # Separate threads, so that sends and commits never queue behind slow appends or flushes.
        self._send_waits = Workers()
        self._control = Workers(max_threads=1)
        # These locks are fair, and keep the sends to a topic in the order of their calls.
        self._creating = asyncio.Lock()
        self._sending: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._deliveries = _Deliveries()
        # Kept until a call has reported its outcome.
        self._transition: _Transition | None = None

    append = delegate(blocking.Producer.append)
    write_transaction = delegate(blocking.Producer.write_transaction)

    async def send(
        self,
        topic: str,
        value: bytes | None,
        *,
        key: bytes | None = None,
        partition: int | None = None,
        headers: Sequence[Header] = (),
        timestamp_ms: int | None = None,
    ) -> asyncio.Future[RecordMetadata]:
        """Like balsa.Producer.send: waits until the record is buffered, and returns the future of its offset.

        A cancelled call has not buffered the record, and keeps an open transaction from committing. Cancelling the
        future does not affect the record.
        """
        started = time.monotonic()
        async with self._creating:
            core = await self._creation.result()
        self._check_not_ending("send")
        with core._writing():
            pending = core._pending(value, key, partition, headers, timestamp_ms)
            async with self._sending[topic]:
                await self._share_loop()
                delivery = self._deliveries.wrap(pending.future)
                for wait in core._buffer(topic, key, partition, pending, started, blocking=False):
                    await self._send_waits.submit(wait).result_or_cancel()
                return delivery

    async def flush(self, timeout: float | None = None) -> None:
        """Waits until the futures that send has returned are complete, whether or not they succeeded."""
        await self._submit(lambda: self._core.flush(timeout)).result_or_cancel()
        self._deliveries.drain()

    async def init_transactions(self, timeout: float = 60.0) -> None:
        """Fences earlier producers with this transactional_id and aborts their transaction. Call it once."""
        await self._change("init", lambda: self._core.init_transactions(timeout))

    async def begin_transaction(self) -> None:
        """A cancelled call has not begun a transaction."""
        transactions = await self._transactions("begin_transaction")
        await self._report()
        transactions.begin()

    async def send_offsets(self, offsets: GroupOffsets, timeout: float = 60.0) -> None:
        """Adds a group's offsets to the open transaction. A cancelled call keeps it from committing."""
        transactions = await self._transactions("send_offsets")
        self._check_not_ending("send_offsets")
        with transactions.writing("send_offsets"):
            await self._control.submit(lambda: transactions.send_offsets(offsets, timeout)).result_or_cancel()

    async def commit_transaction(self, timeout: float = 60.0) -> None:
        """Like balsa.Producer.commit_transaction. After a cancellation, call it again to learn the outcome."""
        await self._change("commit", lambda: self._core.commit_transaction(timeout))

    async def abort_transaction(self, timeout: float = 60.0) -> None:
        """Like balsa.Producer.abort_transaction. Raises ILLEGAL_STATE if a cancelled commit may have succeeded."""
        await self._change("abort", lambda: self._core.abort_transaction(timeout))

    @contextlib.asynccontextmanager
    async def transaction(self, timeout: float = 60.0) -> AsyncIterator[None]:
        """Like balsa.Producer.transaction. A cancellation inside the block aborts in the background."""
        transactions = await self._transactions("transaction")
        await self.begin_transaction()
        try:
            yield
        except BaseException as error:
            self._start("abort", lambda: transactions.abort_if_open(timeout))
            if isinstance(error, Exception):
                await self._report()
            raise
        await self._change("commit", lambda: transactions.commit_or_abort(timeout))

    async def close(self, timeout: float | None = None) -> None:
        """Like balsa.Producer.close. If cancelled, it completes in the background, and another call waits for that."""
        transition = self._transition

        def close() -> None:
            if transition:
                wait_time = REQUEST_TIMEOUT if timeout is None else min(timeout, REQUEST_TIMEOUT)
                concurrent.futures.wait([transition.job.future], wait_time)
                transition.job.expire()
            self._core.close(timeout)

        await Workers().submit(close).result()
        self._deliveries.drain()

    async def _transactions(self, method: str) -> Transactions:
        return (await self._creation.result())._transactional(method)

    def _check_not_ending(self, method: str) -> None:
        """The core changes its state only once the job has started."""
        if self._transition and not self._transition.job.future.done():
            raise BalsaError("ILLEGAL_STATE", f"{method} needs an open transaction; call begin_transaction")

    async def _change(self, kind: _Kind, action: Callable[[], None]) -> None:
        self._start(kind, action)
        await self._report()

    def _start(self, kind: _Kind, action: Callable[[], None]) -> None:
        if self._transition is None or self._transition.kind != kind:
            self._transition = _Transition(kind, self._control.submit(action))

    async def _report(self) -> None:
        if transition := self._transition:
            await transition.job.wait()
            if self._transition is transition:
                self._transition = None
            self._deliveries.drain()
            transition.job.future.result()


class _Deliveries:
    """Passes the outcomes of records to the event loop. asyncio.wrap_future would wake the loop for each of them."""

    def __init__(self) -> None:
        self._completed: deque[tuple[asyncio.Future[Any], concurrent.futures.Future[Any]]] = deque()
        self._scheduled = False

    def wrap(self, source: concurrent.futures.Future[RecordMetadata]) -> asyncio.Future[RecordMetadata]:
        delivery: asyncio.Future[RecordMetadata] = asyncio.get_running_loop().create_future()
        source.add_done_callback(partial(self._complete, delivery))
        return delivery

    def drain(self) -> None:
        self._scheduled = False
        for _ in range(len(self._completed)):
            delivery, source = self._completed.popleft()
            if delivery.done():
                continue
            if error := source.exception():
                delivery.set_exception(error)
                # The sender has logged the error, so asyncio need not do that for each record.
                delivery.exception()
            else:
                delivery.set_result(source.result())

    def _complete(self, delivery: asyncio.Future[Any], source: concurrent.futures.Future[Any]) -> None:
        self._completed.append((delivery, source))
        if not self._scheduled:
            self._scheduled = True
            call_soon(delivery.get_loop(), self.drain)
