"""The load program of the Python client, or with --asyncio of balsa.aio. See client/conformance/README.md."""

import asyncio
import collections
import functools
import logging
import sys
import threading
import time

from balsa import BalsaError
from driver import ASYNCIO, create

PARTITIONS = 12
VALUE_BYTES = 1000
DIGITS = 10
HANDLERS = 16
events = collections.deque()


def print_events():
    while True:
        time.sleep(0.05)
        if events:
            print("\n".join(events.popleft() for _ in range(len(events))), flush=True)


def report(record):
    events.append(f"record {record.partition} {record.offset} {record.value[:DIGITS].decode()}")


def report_loss(*_):
    events.append("lost")


def report_send(number, future):
    if error := future.exception():
        events.append(f"failed {error!r}")
    else:
        written = future.result()
        events.append(f"record {written.partition} {written.offset} {number}")


async def produce(bootstrap, topic, _group):
    send = create("Producer", bootstrap).send
    sent = 0
    while line := await asyncio.to_thread(sys.stdin.readline):
        for index in range(sent, int(line)):
            number, partition = divmod(index, PARTITIONS)
            future = await send(topic, (b"%010d" % number).ljust(VALUE_BYTES), partition=partition)
            future.add_done_callback(functools.partial(report_send, number))
        sent = int(line)


async def consume(bootstrap, topic, group):
    consumer = create("Consumer", bootstrap, group=group, auto_offset_reset="earliest", auto_commit_interval=None)
    await consumer.subscribe([topic], on_revoke=report_loss, on_lost=report_loss)
    while True:
        start = time.monotonic()
        while time.monotonic() - start < 1:
            for record in await consumer.poll(0.2):
                report(record)
        try:
            await consumer.commit()
            events.append("committed")
        except BalsaError as error:
            logging.warning("A commit failed: %s", error)


async def work(bootstrap, topic, group):
    async def handle(delivery):
        report(delivery.record)

    queue = create("QueueConsumer", bootstrap, topic=topic, group=group, start="earliest")
    if ASYNCIO:
        await queue.work(handle, HANDLERS, report_loss)
    else:
        (await queue.work(lambda delivery: report(delivery.record), HANDLERS, report_loss)).wait()


if __name__ == "__main__":
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s", level=logging.INFO)
    threading.Thread(target=print_events, daemon=True).start()
    role, *arguments = sys.argv[-4:]
    events.append("ready")
    asyncio.run({"producer": produce, "consumer": consume, "worker": work}[role](*arguments))
