"""Every shape of a Kafka log arrives unchanged for every client: from Kafka to Balsa, and from there to another Balsa.

Each shape is first looked up in Kafka's files, so that another version of Kafka cannot leave it untested.
"""

import base64
import contextlib
import random
import time

import readers
from harness import PORT, check
from lab import (UNCOMMITTED, WORK, Clients, await_copy, await_equal, check_equal, check_names, check_rejected, cluster,
                 mirror, passed, run_section, start_kafka, transactional)

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
HIGH_OFFSET = 5_000_000_000
NOW = int(time.time() * 1000)
YEAR_MS = "31536000000"
FIRST, SECOND = transactional("first"), transactional("second")
# Offsets in the topic "orders", which has 10 aborted records, a marker, 10 committed records and a marker.
GROUPS = {"unread": 0, "in-aborted": 5, "at-marker": 10, "connect-midway": 15, "at-last-marker": 21, "done": 22}


def noise(size):
    return random.Random(size).randbytes(size).decode("latin-1")


def keyed(*keys):
    return [{"key": key, "value": f"value of {key}"} for key in keys]


class Shapes:
    def __init__(self, kafka, source):
        self.kafka, self.source = kafka, source

    def write_all(self):
        for write in (self.high_offset, self.codecs, self.orders, self.transactions, self.compacted, self.trimmed, self.append_time,
                      self.large_records, self.share_group):
            write()

    def batches(self, topic, partition=0):
        while True:
            # The cleaner replaces files.
            with contextlib.suppress(FileNotFoundError):
                log = b"".join(file.read_bytes() for file in self.kafka.segments(topic, partition))
                return self.source.batches(base64.b64encode(log).decode())

    def expect(self, topic, partition, layout):
        """A batch is written as FIRST-LAST:RECORDS, with an h if it has a delete horizon. A marker is an m."""
        await_equal(f"Kafka's batches of {topic}-{partition}", lambda: " ".join(
            "m" if one["marker"] else "{first}-{last}:{records}".format(**one) + "h" * one["horizon"]
            for one in self.batches(topic, partition)), layout)

    def high_offset(self):
        """An empty log starts at the offset in its file's name. The restart also raises the leader epoch of "orders"."""
        self.source.create("high")
        self.source.create("orders")
        self.kafka.kill()
        for file in list(self.kafka.segments("high")[0].parent.glob("0*")):
            file.rename(file.with_stem(f"{HIGH_OFFSET:020}"))
        self.kafka.restart_killed()
        check_equal("the high offsets", self.source.send("high-0", "ab"), [HIGH_OFFSET, HIGH_OFFSET + 1])

    def codecs(self):
        self.source.create("codecs", len(CODECS))
        records = [
            {}, {"key": "", "value": ""}, {"key": "tombstone"}, {"key": noise(300), "value": noise(3000)},
            {"value": "headers", "headers": [["twice", "1"], ["twice", "\xff"], ["empty", ""], ["null", None]]},
            *({"value": "time", "timestamp": timestamp} for timestamp in (NOW + 1_800_000, 0, 1, NOW - 10 ** 10)), *map(str, range(500))]
        for partition, codec in enumerate(CODECS):
            self.source.send(f"codecs-{partition}", records, {"compression.type": codec})
            check_equal("the codecs", {batch["codec"] for batch in self.batches("codecs", partition)}, {codec})

    def orders(self):
        for end in (self.source.abort, self.source.commit):
            self.source.send("orders-0", map(str, range(10)), FIRST)
            end(FIRST)
        self.expect("orders", 0, "0-9:10 m 11-20:10 m")
        epoch = int(self.kafka.segments("orders")[0].with_name("leader-epoch-checkpoint").read_text().split()[-2])
        check(epoch > 0, "the restart has not raised the leader epoch")
        for group, offset in GROUPS.items():
            self.source.set_offset(group, "orders-0", offset, f"note of {group}", epoch)
            check_equal(group, self.source.committed(group), {"orders-0": [offset, f"note of {group}", epoch]})
        self.source.set_offset("high", "high-0", HIGH_OFFSET + 1, "", epoch)

    def transactions(self):
        """By partition: interleaved, only aborted, a marker without data, aborted from below the start, and longer than a fetch."""
        source = self.source
        source.create("transactions", 5, {"max.message.bytes": "700000"})
        for producer in (FIRST, SECOND, None, FIRST, SECOND):
            source.send("transactions-0", "ab", producer)
            source.send("transactions-3", "ab", producer)
            source.send("transactions-4", ["x" * 600_000], producer)
        source.send("transactions-1", "ab", SECOND)
        source.commit(FIRST)
        # The broker adds the partition to the transaction before it rejects the record.
        check_rejected(lambda: source.send("transactions-2", ["x" * 800_000], SECOND), "RecordTooLarge")
        source.abort(SECOND)
        interleaved = "0-1:2 2-3:2 4-5:2 6-7:2 8-9:2 m m"
        for partition, layout in enumerate((interleaved, "0-1:2 m", "m", interleaved, "0-0:1 1-1:1 2-2:1 3-3:1 4-4:1 m m")):
            self.expect("transactions", partition, layout)
        source.delete_records("transactions-3", 4)
        check_equal("the committed offsets", [[record.offset for record in records] for records in source.read(["transactions"]).values()],
                    [[0, 1, 4, 5, 6, 7], [], [], [4, 5, 6, 7], [0, 2, 3]])

    def compacted(self):
        """A thinned batch, a producer's empty last batch, a removed aborted batch, and a tombstone. No key is left twice."""
        source = self.source
        source.create("compacted", 1, {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0", "segment.ms": "600000"})
        source.send("compacted-0", keyed(*"abcde"))
        source.send("compacted-0", keyed("a"), {"client.id": "writes once"})
        source.send("compacted-0", keyed("b"), FIRST)
        source.abort(FIRST)
        self.expect("compacted", 0, "0-4:5 5-5:1 6-6:1 m")
        source.send("compacted-0", [*keyed("a", "e"), {"key": "c"}])
        source.send("compacted-0", [{"key": "rolls", "value": "the segment", "timestamp": NOW + 3_000_000}])
        self.expect("compacted", 0, "0-4:2 5-5:0 m 8-10:3h 11-11:1")

    def trimmed(self):
        """By partition: a start inside a batch, an empty log that starts above 0, and one that never had a record."""
        self.source.create("trimmed", 3)
        for partition, start in enumerate((4, 10)):
            self.source.send(f"trimmed-{partition}", map(str, range(10)))
            self.source.delete_records(f"trimmed-{partition}", start)
        self.expect("trimmed", 0, "0-9:10")
        check_equal("the bounds", list(self.source.bounds(["trimmed"]).values()), [[4, 10], [10, 10], [0, 0]])

    def append_time(self):
        source, records = self.source, [{"value": "old", "timestamp": NOW - 10 ** 9 + index} for index in range(2)]
        source.create("append-time")
        source.send("append-time-0", records)
        source.configure("TOPIC", "append-time", "message.timestamp.type", "LogAppendTime")

        def is_stamped():
            source.send("append-time-0", records, {"compression.type": "lz4"})
            return len({one.timestamp for one in source.read(["append-time"])["append-time-0"] if one.is_append_time}) >= 3

        await_equal("batches with three append times", is_stamped, True)

    def large_records(self):
        """The second record is within the topic's limit only while it is compressed."""
        self.source.create("large")
        for value in (noise(2_000_000), "x" * 5_000_000, "small"):
            self.source.send("large-0", [value], {"compression.type": "gzip"})
        check_equal("the megabytes of the batches", [batch["bytes"] // 10 ** 6 for batch in self.batches("large")], [2, 0, 0])

    def share_group(self):
        """The start offset that Kafka reports is one acknowledgement behind, so the copy delivers "d" again."""
        source = self.source
        source.create("jobs")
        source.configure("GROUP", "workers", "share.auto.offset.reset", "earliest")
        for values in ("abc", "d"):
            source.send("jobs-0", values)
            check_equal("the jobs", source.receive("workers", "jobs", values[-1]), list(values))
        check_equal("the start offset", source.share_start("workers", "jobs-0"), 3)
        for values, end in (("e", source.commit), ("xy", source.abort), ("f", source.commit)):
            source.send("jobs-0", values, FIRST)
            end(FIRST)


def check_options_and_groups(source, copy, running):
    for topic, option, value in (("orders", "retention.ms", YEAR_MS), ("prepared", "retention.ms", "-1"), ("large", "max.message.bytes", "3000000"),
                                 ("compacted", "cleanup.policy", "compact"), ("append-time", "message.timestamp.type", "LogAppendTime")):
        check_equal(f"{option} of {topic}", copy.option(topic, option), value)
    for group, offset in GROUPS.items():
        await_equal(group, lambda: copy.committed(group), {"orders-0": [offset, f"note of {group}", None]}, running)
    for topic in ("codecs", "append-time", "compacted", "trimmed", "high"):
        for timestamp in (0, NOW, NOW + 1_700_000):
            check_equal(f"{topic} at the time {timestamp}", copy.search(topic, timestamp), {
                name: next((one.offset for one in records if one.timestamp >= timestamp), None) for name, records in source.read([topic]).items()})


def check_resumption(source, copy):
    for group, topic in {**dict.fromkeys(GROUPS, "orders"), "high": "high"}.items():
        check_equal(f"what {group} reads next", copy.read([topic], {"group.id": group}), source.read([topic], {"group.id": group}))
    for partition, (_, end) in source.bounds(["high", "trimmed", "transactions"]).items():
        check_equal(f"the next offset of {partition}", copy.send(partition, ["promoted"]), [end])


def from_kafka(source, copy):
    source.create("prepared")
    copy.create("prepared", 1, {"retention.ms": "-1"})
    topics, arguments = source.topics(), ("--source", source.bootstrap)
    plan = mirror("plan", *arguments)
    plan.finish()
    check_names(plan, *topics)
    check_equal("the topics after the plan", copy.topics(), ["prepared"])
    running = mirror("run", *arguments, "--compression", "gzip")
    await_copy(source, copy, topics, running)
    check_options_and_groups(source, copy, running)
    check_rejected(lambda: copy.send("orders-0", ["early"], {"client.id": "early"}), "promote")
    passed("Kafka's consumer finds the same records, bounds, options and group offsets")

    source.create("late")
    source.grow("prepared", 2)
    source.configure("TOPIC", "codecs", "retention.bytes", "123456789")
    source.delete_records("codecs-0", 2)
    for partition in ("late-0", "prepared-1"):
        source.send(partition, "ab")
    topics.append("late")
    await_copy(source, copy, topics, running)
    await_equal("a changed option", lambda: copy.option("codecs", "retention.bytes"), "123456789", running)
    readers.check_all((readers.kafkajs, *readers.WITH_ALL_CODECS), PORT, source, topics)
    mirror("status").finish()
    mirror("verify", *arguments).finish()

    running.finish(terminate=True)
    source.send("late-0", ["left for the promotion"])
    mirror("promote", *arguments, "--verify").finish()
    check_equal("the promoted topics", copy.read(topics), source.read(topics))
    check_equal("Kafka's topics", sorted(source.topics()), sorted(topics))
    check_resumption(source, copy)
    check_equal("the remaining jobs", copy.receive("workers", "jobs", "f"), list("def"))
    passed("groups, a share group and producers continue after the promotion")


def from_balsa(source):
    for end in (source.commit, source.abort):
        source.send("high-0", "ab", FIRST)
        end(FIRST)
    source.send("jobs-0", "gh")
    check_equal("the aborted records", len(source.values("high", UNCOMMITTED)) - len(source.values("high")), 2)
    port, directory = PORT + 10, WORK / "standby"
    try:
        cluster.balsa("up", "--brokers", 1, "--port", port, "--dir", directory).finish()
        copy, topics = Clients(f"127.0.0.1:{port + 300}"), source.topics()
        arguments = ("--source", source.bootstrap, "--bootstrap", f"127.0.0.1:{port}")
        running = mirror("run", *arguments)
        await_copy(source, copy, topics, running)
        check_options_and_groups(source, copy, running)
        readers.check_all(readers.WITH_ALL_CODECS, port, source, topics)
        mirror("promote", *arguments, "--verify").finish()
        check_resumption(source, copy)
        check_equal("the remaining jobs", copy.receive("workers", "jobs", "h"), list("gh"))
    finally:
        cluster.balsa("down", "--dir", directory).finish()
    passed(f"the same from a Balsa source that starts at offset {HIGH_OFFSET}")


def main():
    kafka = start_kafka("log.retention.hours=8760", "message.max.bytes=3000000", "log.cleaner.backoff.ms=200")
    source = Clients(kafka.bootstrap)
    Shapes(kafka, source).write_all()
    passed("Kafka has every shape")
    cluster.start()
    copy = Clients(cluster.kafka)
    from_kafka(source, copy)
    kafka.kill()
    from_balsa(copy)


run_section(main)
