"""Tests that kill brokers, with clients of all languages at once."""

import contextlib
import itertools
import threading
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
from balsa import Admin, TopicPartition, partition_for_key
from balsa.v1 import fetch_pb2
from harness import equal, record, text, until
from queues import holding_locks
from suite import Context

TOPIC = GROUP = "failover"
PARTITIONS = 6
KILLS = 2
KEYS_PER_PARTITION = 2
# In the order of their ids in a batch's attributes.
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]


def keys_of(source):
    """Returns keys that spread evenly over the partitions."""
    keys = defaultdict(list)
    for number in range(100):
        key = f"{source}/{number}"
        keys[partition_for_key(key.encode(), PARTITIONS)].append(key)
    return [key for partition in range(PARTITIONS) for key in keys[partition][:KEYS_PER_PARTITION]]


class Failover:
    """A group with one member per language reads a topic written with every codec while its leaders are killed."""

    def __init__(self, cluster, admin):
        self.cluster = cluster
        self.admin = admin
        self.lock = threading.Lock()
        # (partition, offset) -> (key, sequence number), as acknowledged.
        self.acknowledged = {}
        # (language, partition, offset, key, sequence number), in the order of delivery.
        self.delivered = []
        self.rejoin = set()
        self.paused = False
        self.stop_writing = threading.Event()
        self.stop_reading = threading.Event()
        self.tasks = []

    def channel_to(self, address):
        if not self.cluster.security:
            return grpc.insecure_channel(address)
        files = [Path(self.cluster.security[name]) for name in ("ca_file", "key_file", "certificate_file")]
        return grpc.secure_channel(address, grpc.ssl_channel_credentials(*(file.read_bytes() for file in files)))

    def write(self, driver):
        options = self.cluster.connection
        if driver.language == "java":
            producers = {codec: driver.create("producer", compression=codec, **options) for codec in CODECS}
        else:
            producers = {driver.language: driver.create("producer", **options)}
        keys = {source: keys_of(source) for source in producers}
        for iteration in itertools.count():
            # Several records per key are in flight, so that a retry could reorder them.
            for source, producer in producers.items():
                entries = [(key, iteration * 3 + step) for step in range(3) for key in keys[source]]
                positions = producer.write([record(TOPIC, f"{number:<200}", key) for key, number in entries])
                with self.lock:
                    equal(self.acknowledged.keys() & positions, set())
                    self.acknowledged.update(zip(positions, entries))
            while self.paused and not self.stop_writing.wait(0.05):
                pass
            if self.stop_writing.wait(0.1):
                break
        for producer in producers.values():
            producer.close()

    def read(self, driver):
        language = driver.language
        while not self.stop_reading.is_set():
            consumer = driver.create(
                "consumer",
                **self.cluster.connection,
                group=GROUP,
                auto_offset_reset="earliest",
                commit_on_revoke=True,
            )
            consumer.subscribe(topics=[TOPIC])
            self.rejoin.discard(language)
            while not self.stop_reading.is_set() and language not in self.rejoin:
                if records := consumer.step():
                    with self.lock:
                        self.delivered += [
                            (language, each["partition"], each["offset"], text(each["key"]), int(text(each["value"])))
                            for each in records
                        ]
                    consumer.records.clear()
                    consumer.commit()
            consumer.close()

    def wait(self, condition, description):
        def check():
            for task in self.tasks:
                if task.done():
                    task.result()
            return condition()

        until(check, description)

    def await_progress(self, languages):
        """Waits until the members share the partitions and have each read new records of every producer."""
        with self.lock:
            start = len(self.delivered)
            ends = defaultdict(int)
            for partition, offset in self.acknowledged:
                ends[partition] = max(ends[partition], offset + 1)
        sources = [language for language in languages if language != "java"] + CODECS * ("java" in languages)
        missing = set(itertools.product([*languages, *range(PARTITIONS)], sources))

        def progressed():
            nonlocal start
            fresh = self.delivered[start:]
            start += len(fresh)
            for language, partition, offset, key, _ in fresh:
                if offset >= ends[partition]:
                    source = key.partition("/")[0]
                    missing.difference_update({(language, source), (partition, source)})
            return not missing and not self.rejoin

        try:
            self.wait(progressed, "every member and partition has new records of every producer")
        finally:
            if missing:
                print(f"  no new records for these members or partitions, and producers: {missing}", flush=True)

    def run(self, writers, readers):
        languages = [driver.language for driver in readers]
        self.admin.create_topic(TOPIC, PARTITIONS, 3)
        with ThreadPoolExecutor(len(writers) + len(readers)) as pool, contextlib.ExitStack() as cleanup:
            cleanup.callback(self.stop_reading.set)
            cleanup.callback(self.stop_writing.set)
            writing = [pool.submit(self.write, driver) for driver in writers]
            self.tasks = writing + [pool.submit(self.read, driver) for driver in readers]
            survivors = {1, 2, 3}
            for iteration in range(KILLS):
                if iteration > 0:
                    # On a small machine, the load would starve the starting broker.
                    self.paused = True
                    self.cluster.restart_killed()
                    self.paused = False
                self.await_progress(languages)
                leaders = Counter(self.admin.describe_topic(TOPIC).leaders)
                candidates = survivors & leaders.keys() or leaders.keys() - {-1} or survivors
                victim = max(candidates, key=leaders.__getitem__)
                survivors.discard(victim)
                print(f"  killing broker {victim}, the leader of {leaders[victim]} partitions", flush=True)
                self.cluster.kill(victim)
                self.rejoin.update(languages[iteration::KILLS])
                self.await_progress(languages)
            self.stop_writing.set()
            self.wait(lambda: all(task.done() for task in writing), "the producers finish")
            partitions = [TopicPartition(TOPIC, number) for number in range(PARTITIONS)]
            ends = {partition: self.admin.end_offset(partition) for partition in partitions}
            self.wait(lambda: self.admin.group_offsets(GROUP) == ends, "the group has committed everything")
        for task in self.tasks:
            task.result()
        self.check(sum(ends.values()))
        if "java" in languages:
            equal(self.stored_codecs(), set(CODECS))

    def check(self, log_size):
        assert log_size == len(self.acknowledged), f"the log has {log_size} records for {len(self.acknowledged)} sent"
        following = defaultdict(int)
        for language, partition, offset, key, number in self.delivered:
            equal((key, number), self.acknowledged[partition, offset])
            # Members commit before they give up a partition, so even duplicates are errors.
            assert number == following[key], f"{language} read {number} of key {key} instead of {following[key]}"
            following[key] += 1
        equal(len(self.delivered), log_size)
        print(f"  {log_size} records, read by {dict(Counter(entry[0] for entry in self.delivered))}", flush=True)

    def stored_codecs(self):
        codecs = set()

        def fetch_all():
            leader = self.admin.describe_topic(TOPIC).leaders[0]
            request = fetch_pb2.FetchRequest(
                partitions=[{"target": {"topic": TOPIC}, "max_bytes": 3 << 20}], format="RECORD_FORMAT_ENCODED"
            )
            with self.channel_to(self.cluster.addresses[leader - 1]) as channel:
                call = channel.unary_unary("/balsa.v1.FetchService/Fetch")
                with contextlib.suppress(grpc.RpcError):
                    response = fetch_pb2.FetchResponse.FromString(call(request.SerializeToString(), timeout=10))
                    codecs.update(CODECS[batch[22] & 7] for batch in response.partitions[0].data.encoded_batches)
            return codecs

        until(fetch_all, "the stored batches are read")
        return codecs


def test_mixed_group_survives_leader_kills(cluster, writers, readers):
    with Admin(**cluster.python_options()) as admin, contextlib.ExitStack() as stack:
        for driver in writers:
            stack.enter_context(holding_locks(stack.enter_context(Context(cluster, driver, None))))
        Failover(cluster, admin).run(writers, readers)


class RackReader:
    """Reads a topic of its own from the rack "near"."""

    def __init__(self, cluster, admin, driver):
        self.cluster = cluster
        self.topic = f"rack-{driver.language}"
        self.iterations = itertools.count()
        admin.create_topic(self.topic, PARTITIONS, 3)
        options = cluster.connection
        self.producer = driver.create("producer", **options)
        self.consumer = driver.create("consumer", **options, auto_offset_reset="earliest", client_rack="near")
        self.consumer.assign(partitions=[[self.topic, partition] for partition in range(PARTITIONS)])

    def round_trip(self):
        iteration = next(self.iterations)
        values = [f"{iteration}/{partition}" for partition in range(PARTITIONS)]
        self.producer.write([record(self.topic, value, partition=number) for number, value in enumerate(values)])
        equal(sorted(self.consumer.read(PARTITIONS)), values)

    def avoids(self, brokers):
        """Whether these brokers serve no record of a round trip."""

        def served():
            series = f'balsa_fetch_records_total{{topic="{self.topic}"}}'
            return sum(self.cluster.metric(broker, series) for broker in brokers)

        before = served()
        self.round_trip()
        return served() == before


def test_consumers_read_from_their_rack_until_it_fails(cluster, _, drivers):
    if not cluster.killed:
        cluster.kill(3)
    near = min(cluster.killed)
    others = {1, 2, 3} - {near}
    cluster.configure(near, "broker.rack=near")
    cluster.restart_killed()
    with Admin(**cluster.python_options()) as admin:
        readers = [RackReader(cluster, admin, driver) for driver in drivers]
    for reader in readers:
        until(lambda: reader.avoids(others), f"only broker {near} serves {reader.topic}")
    cluster.kill(near)
    for reader in readers:
        assert not reader.avoids(others), f"the metrics miss the reads of {reader.topic}"
        equal(reader.consumer.step(), [])
