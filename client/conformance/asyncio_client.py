"""Tests of balsa.aio that the driver protocol does not reach, above all of cancellation."""

import asyncio
import contextlib
import functools
import itertools
import subprocess
import sys
import threading
import types
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import balsa
from balsa import BalsaError, EndOffsetMismatchError, GroupOffsets, Record, TopicPartition, aio
from harness import TEST_TIMEOUT, equal
from queues import counts
from suite import numbers


def asynchronous(test):
    """Runs the test in an event loop whose default executor is unusable."""

    async def run(t):
        loop, errors = asyncio.get_running_loop(), []
        with ThreadPoolExecutor() as executor:
            loop.set_default_executor(executor)
        loop.set_exception_handler(lambda _, context: errors.append(context))
        await asyncio.wait_for(test(t), TEST_TIMEOUT)
        equal(errors, [])

    return functools.wraps(test)(lambda t: asyncio.run(run(t)))


@types.coroutine
def cancel_at(coroutine, point):
    """Cancels a call at the start (even points) or end (odd points) of its wait number point // 2.

    Returns None if that happened, and otherwise a list of the call's result.
    """
    try:
        for wait in itertools.count():
            awaited = coroutine.send(None)
            if point != 2 * wait:
                yield awaited
            if point // 2 == wait:
                with contextlib.suppress(asyncio.CancelledError):
                    coroutine.throw(asyncio.CancelledError())
                    raise AssertionError("the call went on waiting after its cancellation")
                return None
    except StopIteration as stop:
        return [stop.value]


async def cancel(task):
    task.cancel()
    await asyncio.wait([task])
    assert task.cancelled(), task


async def raised(awaitable, kind=BalsaError):
    try:
        await awaitable
    except kind as error:
        return error
    raise AssertionError(f"expected {kind.__name__}, but the call succeeded")


async def until(condition):
    while not condition():
        await asyncio.sleep(0.02)


@contextlib.contextmanager
def holding(client, method):
    """Blocks the threads that start this RPC, with whatever locks they hold. Yields whether one has done so."""
    cluster, loop_thread = client._core._cluster, threading.current_thread()
    start, reached, released = cluster.start, threading.Event(), threading.Event()

    def hold(request, *arguments, **options):
        assert threading.current_thread() is not loop_thread
        if type(request).__name__ == f"{method}Request":
            reached.set()
            assert released.wait(TEST_TIMEOUT)
        return start(request, *arguments, **options)

    with mock.patch.object(cluster, "start", hold):
        try:
            yield reached.is_set
        finally:
            released.set()


def consumer_of(t, **options):
    return aio.Consumer(**t.cluster.python_options(), group=t.name, auto_offset_reset="earliest", **options)


def producer_of(t, **options):
    return aio.Producer(**t.cluster.python_options(**options))


@asynchronous
async def test_poll_and_iteration_cancelled_at_any_wait_lose_and_commit_nothing(t):
    t.topic()
    t.fill(numbers(0, 40))
    async with consumer_of(t, auto_commit_interval=0) as consumer:
        await consumer.subscribe(t.name)
        records, offsets, points = aiter(consumer), [], itertools.cycle(range(9))

        async def poll():
            return (await consumer.poll(TEST_TIMEOUT, 1))[0]

        while len(offsets) < 40:
            result = await cancel_at(poll() if len(offsets) < 20 else anext(records), next(points))
            offsets += [record.offset for record in result or ()]
            equal(offsets, list(range(len(offsets))))
            # The record that was just returned does not count as processed.
            assert t.committed().get(0, 0) <= len(offsets) - bool(result)
        await raised(asyncio.wait_for(anext(records), 0.01), asyncio.TimeoutError)
        t.fill(["40"])
        equal((await anext(records)).offset, 40)
    equal(t.committed(), {0: 40})


@asynchronous
async def test_record_of_a_cancelled_loop_body_is_returned_again(t):
    t.topic()
    t.fill(numbers(0, 10))
    stuck = asyncio.Event()

    async def process():
        async for record in consumer:
            if record.offset == 3:
                stuck.set()
                await asyncio.Future()

    async with consumer_of(t) as consumer:
        await consumer.subscribe(t.name)
        task = asyncio.create_task(process())
        await stuck.wait()
        await cancel(task)
        equal((await consumer.poll(TEST_TIMEOUT))[0].offset, 3)
    equal(t.committed(), {0: 3})


@asynchronous
async def test_cancelled_commit_and_close_cover_no_later_record(t):
    t.topic()
    t.fill(numbers(0, 10))
    async with consumer_of(t) as consumer:
        await consumer.subscribe(t.name)
        await consumer.poll(TEST_TIMEOUT, 1)
        with holding(consumer, "CommitOffsets") as reached:
            first = asyncio.create_task(consumer.commit())
            await until(reached)
            await cancel(first)
            second = asyncio.create_task(consumer.commit())
            await raised(asyncio.wait_for(asyncio.create_task(consumer.poll()), 0.01), asyncio.TimeoutError)
        await second
        equal(t.committed(), {0: 1})
        equal([(await consumer.poll(TEST_TIMEOUT, 1))[0].offset for _ in range(2)], [1, 2])
        with holding(consumer, "CommitOffsets"):
            equal(await cancel_at(consumer.close(), 0), None)
        equal((await raised(consumer.poll())).reason, "CLOSED")
        await until(lambda: t.committed() == {0: 2})


@asynchronous
async def test_callback_outlives_its_poll_and_may_wait_for_other_tasks(t):
    partition = TopicPartition(t.topic(), 0)
    t.fill(numbers(0, 3))
    entered, proceed, offsets = asyncio.Event(), asyncio.Event(), []

    async def on_assign(_):
        await raised(consumer.unsubscribe(), RuntimeError)
        entered.set()
        await proceed.wait()
        raise ZeroDivisionError

    async def on_revoke(_):
        await task
        await consumer.commit()
        await consumer.close()

    async def process():
        async for record in consumer:
            offsets.append(record.offset)

    async with consumer_of(t, auto_commit_interval=None) as consumer:
        await consumer.subscribe(t.name, on_assign=on_assign, on_revoke=on_revoke)
        task = asyncio.create_task(process())
        await entered.wait()
        await cancel(task)
        await consumer.seek(partition, 1)
        proceed.set()
        await raised(consumer.poll(), ZeroDivisionError)
        task = asyncio.create_task(process())
        await until(lambda: offsets == [1, 2])
        await raised(consumer.poll(), RuntimeError)
        await consumer.commit()
    equal(t.committed(), {0: 3})


@asynchronous
async def test_cancelled_send_writes_nothing_and_the_others_keep_their_order(t):
    t.topic()
    # The buffer holds one record.
    async with producer_of(t, buffer_size=400) as producer:
        with holding(producer, "Produce") as reached:
            (await producer.send(t.name, b"0")).cancel()
            await until(reached)
            await raised(asyncio.wait_for(producer.send(t.name, b"late"), 0.01), asyncio.TimeoutError)
            equal(await cancel_at(producer.flush(), 0), None)
            sends = asyncio.gather(*(producer.send(t.name, value.encode()) for value in numbers(1, 10)))
        await sends
        expected = numbers(0, 10)
        for point in range(8):
            expected += [f"p{point}"] if await cancel_at(producer.send(t.name, b"p%d" % point), point) else []
        last = await producer.send(t.name, b"last")
        await cancel_at(producer.close(), 0)
        equal((await last).offset, len(expected))
    equal(t.reader().read(len(expected) + 1), [*expected, "last"])


@asynchronous
async def test_cancelled_transaction_commits_entirely_or_not_at_all(t):
    offsets = GroupOffsets(t.name, {TopicPartition(t.topic(), 0): 1})

    async def transact(value, then=lambda: asyncio.sleep(0)):
        async with producer.transaction():
            await (await producer.send(t.name, value))
            await then()

    async def cancel_in(method, coroutine):
        with holding(producer, method) as reached:
            task = asyncio.create_task(coroutine)
            await until(reached)
            await cancel(task)

    async with producer_of(t, transactional_id=t.name) as producer:
        await cancel_in("InitTransactions", producer.init_transactions())
        await producer.init_transactions()
        await cancel_in("Produce", transact(b"aborted"))
        await cancel_in("CommitOffsets", transact(b"aborted", lambda: producer.send_offsets(offsets)))
        error = await raised(transact(b"aborted", lambda: cancel_in("CommitOffsets", producer.send_offsets(offsets))))
        assert error.abortable
        await cancel_in("EndTransaction", transact(b"0"))
        await producer.commit_transaction()
        await cancel_in("EndTransaction", transact(b"1"))
        equal((await raised(producer.abort_transaction())).reason, "ILLEGAL_STATE")

        async def abort_remotely():
            t.admin.abort_transaction(transactional_id=t.name)

        await cancel_in("EndTransaction", transact(b"aborted", abort_remotely))
        assert (await raised(transact(b"never begun"))).abortable
        await cancel_in("EndTransaction", transact(b"2"))
        await transact(b"3")
    equal(t.reader(isolation_level="read_committed").read(4), numbers(0, 4))


@asynchronous
async def test_one_of_concurrent_appends_wins_also_after_a_cancelled_one(t):
    t.topic()
    async with producer_of(t) as producer:

        def append(expected):
            return producer.append(t.name, 0, [Record(b"")], expected_end_offset=expected)

        with holding(producer, "Produce") as reached:
            task = asyncio.create_task(append(0))
            await until(reached)
            await cancel(task)
        with contextlib.suppress(EndOffsetMismatchError):
            await append(0)
        results = await asyncio.gather(*(append(1) for _ in range(8)), return_exceptions=True)
    equal([each.end_offset for each in results if isinstance(each, EndOffsetMismatchError)], [2] * 7)
    equal([each for each in results if isinstance(each, int)], [2])


@asynchronous
async def test_cancelled_call_stops_retrying(_):
    async with aio.Consumer("127.0.0.1:1", group="unreachable", auto_commit_interval=None) as consumer:
        with holding(consumer, "CommitOffsets") as reached:
            task = asyncio.create_task(consumer.commit({TopicPartition("t", 0): 0}, timeout=2 * TEST_TIMEOUT))
            await until(reached)
            await cancel(task)
        equal(await consumer.assignment(), set())


def queue_of(t, api):
    return api.QueueConsumer(topic=t.name, group=t.name, start="earliest", **t.cluster.python_options())


@asynchronous
async def test_queue_handler_that_exits_spares_the_others(t):
    t.topic()
    t.fill(["running", "exit"])
    has_exited = asyncio.Event()

    async def handle(delivery):
        if delivery.record.value == b"exit":
            has_exited.set()
            sys.exit(3)
        await has_exited.wait()

    async with queue_of(t, aio) as queue:
        with contextlib.suppress(SystemExit):
            await queue.work(handle, concurrency=2)
        (again,) = await queue.receive(2, wait=TEST_TIMEOUT)
    equal((again.record.value, again.delivery_count, counts(t).accepted), (b"exit", 2, 1))


@asynchronous
async def test_queue_worker_frees_records_while_its_event_loop_is_blocked(t):
    t.topic()
    t.fill(numbers(0, 4))
    freed = []

    async def handle(_):
        while len(freed) < 3:
            freed.extend(other.receive(3, wait=TEST_TIMEOUT))
        working.cancel()

    with queue_of(t, balsa) as other:
        async with queue_of(t, aio) as queue:
            working = asyncio.create_task(queue.work(handle, concurrency=4))
            await asyncio.wait([working])
    equal([each.delivery_count for each in freed], [1, 1, 1])


def test_exit_completes_a_cancelled_close_and_ignores_open_consumers(t):
    security = t.cluster.security and f"balsa.Security(**{t.cluster.security!r})"
    program = f"""
import asyncio, balsa.aio
async def main():
    consumer = balsa.aio.Consumer({t.cluster.bootstrap!r}, security={security})
    await consumer.assign([({t.topic()!r}, 0)])
    polling = asyncio.create_task(consumer.poll(float("inf")))
    producer = balsa.aio.Producer({t.cluster.bootstrap!r}, security={security}, linger=100)
    await producer.send({t.name!r}, b"")
    closing = asyncio.create_task(producer.close())
    await asyncio.sleep(0)
asyncio.run(main())
"""
    subprocess.run([sys.executable, "-c", program], check=True, timeout=TEST_TIMEOUT)
    equal(t.end_offset(), 1)
