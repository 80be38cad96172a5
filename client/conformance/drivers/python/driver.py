"""The conformance driver of the Python client. See client/conformance/README.md."""

import base64
import json
import logging
import sys
from concurrent.futures import Future
from dataclasses import asdict, astuple

from balsa import Acl, Admin, BalsaError, Consumer, GroupOffsets, Producer, ProducerRecord, Security, TopicPartition

drivers = {}


def decode(text):
    return None if text is None else base64.b64decode(text)


def encode(data):
    return None if data is None else base64.b64encode(data).decode()


def seconds(options):
    return {name.removesuffix("_ms"): value / 1000 for name, value in options.items()}


def failure(error):
    fields = {"reason": error.reason, "message": error.message, "definitely_not_written": error.definitely_not_written}
    return {"error": fields}


class AdminDriver:
    def __init__(self, bootstrap, single_address=False, security=None):
        self.client = Admin(bootstrap, single_address=single_address, security=security)
        self.principal = self.client.principal
        self.list_users = self.client.list_users

    def create_topic(self, topic, partitions, configs=None):
        self.client.create_topic(topic, partitions, configs=configs)

    def delete_topic(self, topic):
        self.client.delete_topic(topic)

    def add_partitions(self, topic, partitions):
        self.client.add_partitions(topic, partitions)

    def list_topics(self):
        return self.client.list_topics()

    def describe_topic(self, topic):
        return {"partitions": self.client.describe_topic(topic).partitions}

    def end_offset(self, topic, partition):
        return self.client.end_offset(TopicPartition(topic, partition))

    def group_offsets(self, group):
        return [[*partition, offset] for partition, offset in self.client.group_offsets(group).items()]

    def list_transactions(self):
        return [each.transactional_id for each in self.client.list_transactions()]

    def describe_transaction(self, transactional_id):
        found = self.client.describe_transaction(transactional_id)
        return {"open": found.state == "ONGOING", "partitions": found.partitions}

    def abort_transaction(self, transactional_id):
        self.client.abort_transaction(transactional_id)

    def set_user(self, user, password):
        self.client.set_user(user, password)

    def delete_user(self, user):
        self.client.delete_user(user)

    def create_acls(self, acls):
        self.client.create_acls(Acl(**acl) for acl in acls)

    def delete_acls(self, acls):
        self.client.delete_acls(Acl(**acl) for acl in acls)

    def list_acls(self, principal):
        return [asdict(acl) for acl in self.client.list_acls(principal)]

    def set_quota(self, principal, produce=None, fetch=None):
        self.client.set_quota(principal, produce_bytes_per_second=produce, fetch_bytes_per_second=fetch)

    def list_quotas(self):
        return {principal: astuple(quota) for principal, quota in self.client.list_quotas().items()}


class ProducerDriver:
    def __init__(self, bootstrap, single_address=False, security=None, transactional_id=None, **durations):
        self.client = Producer(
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

    def send_offsets(self, consumer):
        self.client.send_offsets(drivers[consumer].client.group_offsets())

    def write_transaction(self, sequence, records, group, offsets):
        written = self.client.write_transaction(
            sequence,
            [ProducerRecord(each["topic"], decode(each["value"]), partition=each["partition"]) for each in records],
            GroupOffsets(
                group,
                {TopicPartition(topic, partition): offset for topic, partition, offset, _ in offsets},
                {TopicPartition(topic, partition): expected for topic, partition, _, expected in offsets},
            ),
        )
        return [[each.partition, each.offset] for each in written]

    def send(self, records):
        for record in records:
            try:
                future = self.client.send(
                    record["topic"],
                    decode(record["value"]),
                    key=decode(record["key"]),
                    partition=record.get("partition"),
                    headers=[(name, decode(value)) for name, value in record.get("headers", ())],
                    timestamp_ms=record.get("timestamp"),
                )
            except BalsaError as error:
                future = Future()
                future.set_exception(error)
            self.futures.append(future)

    def flush(self):
        self.client.flush()
        futures, self.futures = self.futures, []
        return [
            failure(future.exception())
            if future.exception(timeout=0)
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
        **durations,
    ):
        self.client = Consumer(
            bootstrap,
            group=group,
            single_address=single_address,
            security=security,
            auto_offset_reset=auto_offset_reset,
            auto_commit_interval=None,
            isolation_level=isolation_level,
            **seconds(durations),
        )
        self.commit_on_revoke = commit_on_revoke
        self.events = []

    def subscribe(self, topics):
        def listener(kind):
            def callback(partitions):
                self.events.append({"type": kind, "partitions": partitions})
                if kind == "revoked" and self.commit_on_revoke:
                    self.client.commit()

            return callback

        self.client.subscribe(
            topics, on_assign=listener("assigned"), on_revoke=listener("revoked"), on_lost=listener("lost")
        )

    def assign(self, partitions):
        self.client.assign(TopicPartition(*partition) for partition in partitions)

    def seek(self, topic, partition, offset):
        self.client.seek(TopicPartition(topic, partition), offset)

    def close(self):
        # A commit in the callback of close would exclude the last poll.
        if self.commit_on_revoke:
            self.client.commit()
        self.client.close()

    def position(self, topic, partition):
        return self.client.position(TopicPartition(topic, partition))

    def poll(self, timeout_ms):
        records = [
            {
                "topic": record.topic,
                "partition": record.partition,
                "offset": record.offset,
                "key": encode(record.key),
                "value": encode(record.value),
                "headers": [[name, encode(value)] for name, value in record.headers],
                "timestamp": record.timestamp_ms,
            }
            for record in self.client.poll(timeout_ms / 1000)
        ]
        events, self.events = self.events, []
        return {"records": records, "events": events}

    def commit(self):
        self.client.commit()


def main():
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s")
    kinds = {"admin": AdminDriver, "producer": ProducerDriver, "consumer": ConsumerDriver}
    for line in sys.stdin:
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
                (driver if isinstance(driver, ConsumerDriver) else driver.client).close()
            else:
                response = {"ok": getattr(drivers[name], op)(**command)}
        except BalsaError as error:
            response = failure(error)
        print(json.dumps(response), flush=True)


if __name__ == "__main__":
    main()
