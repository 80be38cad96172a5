"""Writes orders and turns each into exactly one invoice with balsa.aio: asyncio_pipeline.py HOST:PORT TOPIC"""

import asyncio
import contextlib
import sys

from balsa import BalsaError, EndOffsetMismatchError, Record, TopicPartition, aio

ITEMS = [b"apples", b"pears", b"plums"]


async def place_orders(address: str, orders: str) -> None:
    async with aio.Producer(address) as producer:
        # The condition holds only for an empty partition, so the second attempt writes nothing.
        for _ in range(2):
            try:
                await producer.append(orders, 0, [Record(item) for item in ITEMS], expected_end_offset=0)
            except EndOffsetMismatchError as error:
                print(f"{error.end_offset} orders have already been placed")


async def write_invoices(address: str, orders: str, invoices: str) -> None:
    """Runs until it is cancelled."""
    async with (
        aio.Consumer(address, group=invoices, auto_offset_reset="earliest", auto_commit_interval=None) as consumer,
        aio.Producer(address, transactional_id=invoices) as producer,
    ):
        await producer.init_transactions()
        await consumer.subscribe(orders)
        async for order in consumer:
            try:
                async with producer.transaction():
                    await producer.send(invoices, b"invoice for " + (order.value or b""))
                    await producer.send_offsets(await consumer.group_offsets())
            except BalsaError as error:
                if not error.abortable:
                    raise
                await consumer.seek_to_committed()


async def print_invoices(address: str, invoices: str) -> None:
    async with aio.Consumer(address, auto_offset_reset="earliest", isolation_level="read_committed") as consumer:
        await consumer.assign([TopicPartition(invoices, 0)])
        records = aiter(consumer)
        for _ in ITEMS:
            print((await asyncio.wait_for(anext(records), timeout=60)).value)


async def main(address: str, topic: str) -> None:
    orders, invoices = f"{topic}-orders", f"{topic}-invoices"
    async with aio.Admin(address) as admin:
        await asyncio.gather(admin.create_topic(orders, partitions=1), admin.create_topic(invoices, partitions=1))
    service = asyncio.create_task(write_invoices(address, orders, invoices))
    try:
        await asyncio.gather(place_orders(address, orders), print_invoices(address, invoices))
    finally:
        service.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await service


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
