"""The conformance driver of the Python client, or with --asyncio of balsa.aio. See client/conformance/README.md."""

import asyncio
import base64
import contextlib
import json
import logging
import os
import sys
import threading
import time
from concurrent.futures import Future
from dataclasses import asdict, astuple

import balsa.aio
from balsa import Acl, BalsaError, GroupOffsets, ProducerRecord, Record, Security, TopicPartition

ASYNCIO = "--asyncio" in sys.argv
drivers = {}


class Blocking:
    """Gives a blocking client awaitable methods, so that one driver serves both APIs."""

    def __init__(self, client):
        self.client = client

    def __getattr__(self, name):
        async def call(*arguments, **options):
            return getattr(self.client, name)(*arguments, **options)

        return call


def create(kind, bootstrap, **options):
    client = getattr(balsa.aio if ASYNCIO else balsa, kind)(bootstrap, **options)
    return client if ASYNCIO else Blocking(client)


def decode(text):
    return None if text is None else base64.b64decode(text)


def encode(data):
    return None if data is None else base64.b64encode(data).decode()


def headers(record):
    return [(name, decode(value)) for name, value in record.get("headers", ())]


def consumed(record):
    return {
        "topic": record.topic,
        "partition": record.partition,
        "offset": record.offset,
        "key": encode(record.key),
        "value": encode(record.value),
        "headers": [[name, encode(value)] for name, value in record.headers],
        "timestamp": record.timestamp_ms,
    }


def seconds(options):
    return {name.removesuffix("_ms"): value / 1000 for name, value in options.items()}


def failure(error):
    fields = {"reason": error.reason, "message": error.message, "definitely_not_written": error.definitely_not_written}
    if isinstance(error, balsa.EndOffsetMismatchError):
        fields["end_offset"] = error.end_offset
    return {"error": fields}


class AdminDriver:
    def __init__(self, bootstrap, single_address=False, security=None):
        self.client = create("Admin", bootstrap, single_address=single_address, security=security)
        self.principal = self.client.principal
        self.list_users = self.client.list_users

    async def create_topic(self, topic, partitions, configs=None):
        await self.client.create_topic(topic, partitions, configs=configs)

    async def delete_topic(self, topic):
        await self.client.delete_topic(topic)

    async def add_partitions(self, topic, partitions):
        await self.client.add_partitions(topic, partitions)

    async def list_topics(self):
        return await self.client.list_topics()

    async def describe_topic(self, topic):
        return {"partitions": (await self.client.describe_topic(topic)).partitions}

    async def end_offset(self, topic, partition):
        return await self.client.end_offset(TopicPartition(topic, partition))

    async def group_offsets(self, group):
        return [[*partition, offset] for partition, offset in (await self.client.group_offsets(group)).items()]

    async def list_transactions(self):
        return [each.transactional_id for each in await self.client.list_transactions()]

    async def describe_transaction(self, transactional_id):
        found = await self.client.describe_transaction(transactional_id)
        return {"open": found.state == "ONGOING", "partitions": found.partitions}

    async def abort_transaction(self, transactional_id):
        await self.client.abort_transaction(transactional_id)

    async def set_user(self, user, password):
        await self.client.set_user(user, password)

    async def delete_user(self, user):
        await self.client.delete_user(user)

    async def create_acls(self, acls):
        await self.client.create_acls(Acl(**acl) for acl in acls)

    async def delete_acls(self, acls):
        await self.client.delete_acls(Acl(**acl) for acl in acls)

    async def list_acls(self, principal):
        return [asdict(acl) for acl in await self.client.list_acls(principal)]

    async def set_quota(self, principal, produce=None, fetch=None):
        await self.client.set_quota(principal, produce_bytes_per_second=produce, fetch_bytes_per_second=fetch)

    async def list_quotas(self):
        return {principal: astuple(quota) for principal, quota in (await self.client.list_quotas()).items()}


class ProducerDriver:
    def __init__(self, bootstrap, single_address=False, security=None, transactional_id=None, **durations):
        self.client = create(
            "Producer",
            bootstrap,
            single_address=single_address,
            security=security,
            transactional_id=transactional_id,
            **seconds(durations),
        )
        self.futures = []
        self.init_transactions = self.client.init_transactions
        self.begin_transaction = self.client.begin_transaction
        self.commit_transaction = self.client.commit_transaction
        self.abort_transaction = self.client.abort_transaction

    async def send_offsets(self, consumer):
        await self.client.send_offsets(await drivers[consumer].client.group_offsets())

    async def write_transaction(self, sequence, records, group, offsets):
        written = await self.client.write_transaction(
            sequence,
            [ProducerRecord(each["topic"], decode(each["value"]), partition=each["partition"]) for each in records],
            GroupOffsets(
                group,
                {TopicPartition(topic, partition): offset for topic, partition, offset, _ in offsets},
                {TopicPartition(topic, partition): expected for topic, partition, _, expected in offsets},
            ),
        )
        return [[each.partition, each.offset] for each in written]

    async def append(self, topic, partition, records, expected_end_offset):
        batch = [
            Record(decode(each["value"]), decode(each["key"]), headers(each), each.get("timestamp", 0))
            for each in records
        ]
        return await self.client.append(topic, partition, batch, expected_end_offset=expected_end_offset) - len(batch)

    async def send(self, records):
        for record in records:
            try:
                future = await self.client.send(
                    record["topic"],
                    decode(record["value"]),
                    key=decode(record["key"]),
                    partition=record.get("partition"),
                    headers=headers(record),
                    timestamp_ms=record.get("timestamp"),
                )
            except BalsaError as error:
                future = Future()
                future.set_exception(error)
            self.futures.append(future)

    async def flush(self):
        await self.client.flush()
        futures, self.futures = self.futures, []
        assert all(future.done() for future in futures)
        return [
            failure(future.exception())
            if future.exception()
            else {"partition": future.result().partition, "offset": future.result().offset}
            for future in futures
        ]


class ConsumerDriver:
    def __init__(
        self,
        bootstrap,
        auto_offset_reset,
        group=None,
        single_address=False,
        security=None,
        commit_on_revoke=False,
        isolation_level="read_uncommitted",
        client_rack="",
        **durations,
    ):
        self.client = create(
            "Consumer",
            bootstrap,
            group=group,
            single_address=single_address,
            security=security,
            auto_offset_reset=auto_offset_reset,
            auto_commit_interval=None,
            isolation_level=isolation_level,
            client_rack=client_rack,
            **seconds(durations),
        )
        self.commit_on_revoke = commit_on_revoke
        self.events = []

    async def subscribe(self, topics):
        def listener(kind):
            def callback(partitions):
                self.events.append({"type": kind, "partitions": partitions})
                if kind == "revoked" and self.commit_on_revoke:
                    return (self.client if ASYNCIO else self.client.client).commit()

            return callback

        await self.client.subscribe(
            topics, on_assign=listener("assigned"), on_revoke=listener("revoked"), on_lost=listener("lost")
        )

    async def assign(self, partitions):
        await self.client.assign(TopicPartition(*partition) for partition in partitions)

    async def seek(self, topic, partition, offset):
        await self.client.seek(TopicPartition(topic, partition), offset)

    async def close(self):
        # A commit in the callback of close would exclude the last poll.
        if self.commit_on_revoke:
            await self.client.commit()
        await self.client.close()

    async def position(self, topic, partition):
        return await self.client.position(TopicPartition(topic, partition))

    async def poll(self, timeout_ms):
        records = [consumed(record) for record in await self.client.poll(timeout_ms / 1000)]
        events, self.events = self.events, []
        return {"records": records, "events": events}

    async def commit(self):
        await self.client.commit()


class Unprintable(Exception):
    def __str__(self):
        raise NotImplementedError


class QueueDriver:
    def __init__(self, bootstrap, **options):
        self.client = create("QueueConsumer", bootstrap, start="earliest", **options)
        self.unblocked = asyncio.Event() if ASYNCIO else threading.Event()
        self.started = []
        self.lost = []

    async def receive(self, max_records, wait_ms):
        return [
            consumed(each.record) | {"receipt": each.receipt, "delivery_count": each.delivery_count}
            for each in await self.client.receive(max_records, wait_ms / 1000)
        ]

    async def acknowledge(self, acknowledgements):
        errors = await self.client.acknowledge_all(balsa.Acknowledgement(*each) for each in acknowledgements)
        return [error and error.reason for error in errors]

    def handle(self, delivery):
        value = delivery.record.value.decode()
        self.started.append([value, delivery.delivery_count])
        if value == "fail":
            raise ValueError("it failed")
        if value == "reject":
            raise balsa.Reject("it is invalid")
        if value == "retry":
            raise balsa.RetryAfter(3600, "it is early")
        if value == "crash":
            os._exit(1)
        if value == "unusual":
            raise asyncio.CancelledError("€" * 500)
        if value == "unprintable":
            raise Unprintable
        if value == "slow":
            return (asyncio if ASYNCIO else time).sleep(0.2)
        return self.unblocked.wait() if value == "block" else None

    async def work(self, concurrency):
        async def handle(delivery):
            if waiting := self.handle(delivery):
                await waiting

        handler = handle if ASYNCIO else self.handle
        work = self.client.work(handler, concurrency, lambda _, error: self.lost.append(error.reason))
        self.worker = asyncio.create_task(work) if ASYNCIO else await work

    async def progress(self):
        return {"started": list(self.started), "lost": list(self.lost)}

    async def unblock(self):
        self.unblocked.set()

    async def stop_worker(self):
        (self.worker.cancel if ASYNCIO else self.worker.stop)()

    async def await_worker(self):
        with contextlib.suppress(asyncio.CancelledError):
            await (self.worker if ASYNCIO else asyncio.to_thread(self.worker.wait))


async def main():
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s")
    kinds = {"admin": AdminDriver, "producer": ProducerDriver, "consumer": ConsumerDriver, "queue": QueueDriver}
    while line := await asyncio.to_thread(sys.stdin.readline):
        command = json.loads(line)
        op, name = command.pop("op"), command.pop("id")
        if "security" in command:
            command["security"] = Security(**command["security"])
        response = {"ok": None}
        try:
            if op in kinds:
                drivers[name] = kinds[op](**command)
            elif op == "close":
                driver = drivers.pop(name)
                await (driver if isinstance(driver, ConsumerDriver) else driver.client).close()
            else:
                response = {"ok": await getattr(drivers[name], op)(**command)}
        except BalsaError as error:
            response = failure(error)
        print(json.dumps(response), flush=True)


if __name__ == "__main__":
    asyncio.run(main())
