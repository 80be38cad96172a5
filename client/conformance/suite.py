"""The behavior that every client must have. Each test_ function runs once per language, with a Context."""

import contextlib
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from harness import ClientError, PortForward, b64, equal, poll_until, record, until

# Kafka's Utils.murmur2 of these keys, as asserted by its UtilsTest (Apache Kafka 4.0).
KAFKA_HASHES = {
    "21": -973932308,
    "abc": 479470107,
    "foobar": -790332482,
    "a-little-bit-long-string": -985981536,
    "a-little-bit-longer-string": -1486304829,
}


class Context(contextlib.ExitStack):
    """Creates the clients of one test, and closes them. name is unique, and serves as topic and group name."""

    def __init__(self, cluster, driver, other_driver):
        super().__init__()
        self.cluster = cluster
        self.driver = driver
        self.other_driver = other_driver
        self.name = f"{driver.language}-{uuid.uuid4().hex[:8]}"
        self.admin = self.create("admin")

    def create(self, kind, driver=None, **options):
        client = (driver or self.driver).create(kind, **(self.cluster.connection | options))
        self.callback(client.close)
        return client

    def topic(self, partitions=1, **fields):
        self.admin.create_topic(topic=self.name, partitions=partitions, **fields)
        return self.name

    def fill(self, values, partition=0):
        """Writes with a new producer of the Python client, which has no cached metadata."""
        producer = self.create("producer", self.other_driver)
        producer.write([record(self.name, value, partition=partition) for value in values])

    def reader(self, reset="earliest", partitions=1, **options):
        consumer = self.create("consumer", auto_offset_reset=reset, **options)
        consumer.assign(partitions=[[self.name, partition] for partition in range(partitions)])
        return consumer

    def member(self, reset="earliest", driver=None, **options):
        consumer = self.create("consumer", driver, group=self.name, auto_offset_reset=reset, **options)
        consumer.subscribe(topics=[self.name])
        return consumer

    def committed(self):
        return {partition: offset for _, partition, offset in self.admin.group_offsets(group=self.name)}

    def end_offset(self, partition=0):
        return self.admin.end_offset(topic=self.name, partition=partition)

    def port_forward(self, host="127.0.0.1"):
        """Returns a port forward, and the options of a client that uses it."""
        forward = PortForward(self.cluster.addresses[0], host)
        self.callback(forward.close)
        return forward, {"bootstrap": forward.address, "single_address": True}


def only_in(*languages):
    def restrict(test):
        test.languages = languages
        return test

    return restrict


@contextlib.contextmanager
def fails_with(reason, end_offset=None):
    try:
        yield
    except ClientError as error:
        equal((error.reason, error.end_offset), (reason, end_offset))
    else:
        raise AssertionError(f"expected {reason}, but the call succeeded")


def numbers(start, stop):
    return [str(number) for number in range(start, stop)]


def test_admin_manages_topics(t):
    topic = t.topic(2)
    with fails_with("TOPIC_EXISTS"):
        t.topic()
    with fails_with("INVALID_NAME"):
        t.admin.create_topic(topic="no spaces", partitions=1)
    with fails_with("INVALID_CONFIG"):
        t.admin.create_topic(topic=topic + "-other", partitions=1, configs={"retention.ms": "soon"})
    assert topic in t.admin.list_topics()
    t.admin.add_partitions(topic=topic, partitions=3)
    equal(t.admin.describe_topic(topic=topic), {"partitions": 3})
    t.admin.delete_topic(topic=topic)
    assert topic not in t.admin.list_topics()
    with fails_with("UNKNOWN_TOPIC"):
        t.admin.describe_topic(topic=topic)


def test_records_keep_every_field(t):
    topic = t.topic()
    headers = [["a", b64("1")], ["a", None], ["größe", ""]]
    sent = [
        record(topic, bytes(range(256)), key=b"\xff\x00", headers=headers, timestamp=1_700_000_000_123),
        record(topic, None, key="tombstone", headers=[], timestamp=1),
        record(topic, "", key="", headers=[], timestamp=1_700_000_000_000),
        record(topic, None, headers=[], timestamp=1_700_000_000_000),
        record(topic, "x" * 900_000, headers=[], timestamp=1_700_000_000_000),
    ]
    before = time.time() * 1000 - 1
    equal(t.create("producer").write([*sent, record(topic, "now")]), [(0, offset) for offset in range(6)])
    consumer = t.reader()
    poll_until([consumer], lambda: len(consumer.records) >= 6, "all records arrive")
    equal(consumer.records[:5], [{**each, "partition": 0, "offset": offset} for offset, each in enumerate(sent)])
    assert before <= consumer.records[5]["timestamp"] <= time.time() * 1000


def test_keys_select_the_same_partition_as_in_kafka(t):
    topic = t.topic(7)
    written = t.create("producer").write([record(topic, "", key) for key in KAFKA_HASHES])
    equal([partition for partition, _ in written], [(value & 0x7FFFFFFF) % 7 for value in KAFKA_HASHES.values()])
    # Bytes above 127 and the empty key, which the vectors lack.
    keys = [record(topic, "", bytes(range(256 - length, 256))) for length in range(20)]
    ours, theirs = t.create("producer").write(keys), t.create("producer", t.other_driver).write(keys)
    equal([partition for partition, _ in ours], [partition for partition, _ in theirs])


def test_many_batches_keep_their_order(t):
    topic = t.topic(2)
    values = [value.ljust(1000) for value in numbers(0, 3000)]
    sent = [record(topic, value, partition=index % 2) for index, value in enumerate(values)]
    equal(t.create("producer").write(sent), [(index % 2, index // 2) for index in range(3000)])
    consumer = t.reader(partitions=2)
    consumer.read(3000)
    for partition in range(2):
        equal(consumer.values(partition), values[partition::2])


def test_producer_sends_after_linger_and_on_close(t):
    topic = t.topic()
    t.fill(["first"])
    t.create("producer", linger_ms=10).send(records=[record(topic, "lingered")])
    until(lambda: t.end_offset() == 2, "the batch is sent without a flush")
    producer = t.create("producer", linger_ms=80_000, delivery_timeout_ms=200_000)
    producer.send(records=[record(topic, "closed")])
    producer.close()
    equal(t.end_offset(), 3)


def test_rejected_record_fails_alone_and_definitely(t):
    topic = t.topic(configs={"max.message.bytes": "2000"})
    producer = t.create("producer", linger_ms=1000)
    producer.send(records=[record(topic, value) for value in ("before", "x" * 3000, "after")])
    before, rejected, after = producer.flush()
    equal([before, after], [{"partition": 0, "offset": 0}, {"partition": 0, "offset": 1}])
    equal((rejected["error"]["reason"], rejected["error"]["definitely_not_written"]), ("RECORD_TOO_LARGE", True))
    equal(t.reader().read(2), ["before", "after"])


def test_retry_after_a_lost_response_writes_once(t):
    topic = t.topic()
    forward, options = t.port_forward()
    producer = t.create("producer", **options)
    producer.write([record(topic, "0")])
    forward.drop_responses = True
    producer.send(records=[record(topic, "1")])
    until(lambda: t.end_offset() == 2, "the first attempt is written")
    producer.send(records=[record(topic, "2")])
    forward.recover()
    equal(producer.flush(), [{"partition": 0, "offset": 1}, {"partition": 0, "offset": 2}])
    equal(t.end_offset(), 3)


def test_timeout_has_an_unknown_outcome_and_spares_later_records(t):
    topic = t.topic()
    t.fill(["0"])
    forward, options = t.port_forward()
    producer = t.create("producer", delivery_timeout_ms=12_000, **options)
    producer.write([record(topic, "1")])
    forward.drop_responses = True
    producer.send(records=[record(topic, "2")])
    equal(producer.flush()[0]["error"]["definitely_not_written"], False)
    until(lambda: t.end_offset() == 3, "the abandoned batch is written")
    forward.recover()
    # With the sequence number of the abandoned batch, this one would be dropped as a duplicate.
    equal(producer.write([record(topic, "3")]), [(0, 3)])


def test_everything_works_through_one_address(t):
    forward, options = t.port_forward()
    admin = t.create("admin", **options)
    admin.create_topic(topic=t.name, partitions=3)
    t.create("producer", **options).write([record(t.name, "x" * 100_000, partition=each) for each in range(3)])
    consumer = t.member(**options)
    consumer.read(3)
    consumer.commit()
    equal(sorted(admin.group_offsets(group=t.name)), [[t.name, partition, 1] for partition in range(3)])
    assert forward.response_bytes > 300_000, "the consumer bypassed the port forward"


def append(t, producer, values, expected, partition=0):
    records = [{"key": None, "value": b64(value)} for value in values]
    return producer.append(topic=t.name, partition=partition, records=records, expected_end_offset=expected)


def test_append_writes_only_at_the_expected_end_offset(t):
    t.topic(2)
    producer, rival = t.create("producer"), t.create("producer", t.other_driver)
    equal(append(t, producer, ["0", "1"], 0), 0)
    # The first is a new append with the same content, and not a retry.
    for expected in (0, 1, 3):
        with fails_with("END_OFFSET_MISMATCH", end_offset=2):
            append(t, producer, ["0", "1"], expected)
    equal(append(t, rival, ["2"], 2), 2)
    with fails_with("END_OFFSET_MISMATCH", end_offset=3):
        append(t, producer, ["late"], 2)
    equal(producer.write([record(t.name, "3", partition=0)]), [(0, 3)])
    fields = {"key": b64("k"), "value": b64("4"), "headers": [["h", b64("v")]], "timestamp": 1_700_000_000_000}
    equal(producer.append(topic=t.name, partition=0, records=[fields], expected_end_offset=4), 4)
    equal(producer.write([record(t.name, "5", partition=0)]), [(0, 5)])
    equal(append(t, producer, ["other"], 0, partition=1), 0)
    consumer = t.reader()
    equal(consumer.read(6), numbers(0, 6))
    equal(consumer.records[4], fields | {"topic": t.name, "partition": 0, "offset": 4})


def test_append_whose_response_was_lost_reports_its_success(t):
    t.topic()
    forward, options = t.port_forward()
    producer, observer = t.create("producer", **options), t.create("admin", t.other_driver)
    append(t, producer, ["0"], 0)
    forward.drop_responses = True
    with ThreadPoolExecutor() as pool:
        retried = pool.submit(append, t, producer, ["1"], 1)
        until(lambda: observer.end_offset(topic=t.name, partition=0) == 2, "the first attempt is written")
        t.fill(["2"])
        forward.recover()
        equal(retried.result(), 1)
    equal(append(t, producer, ["3"], 3), 3)


def test_seek_discards_prefetched_records(t):
    t.topic()
    t.fill(numbers(0, 10))
    consumer = t.reader()
    equal(consumer.read(10), numbers(0, 10))
    t.fill(numbers(10, 12))
    consumer.seek(topic=t.name, partition=0, offset=7)
    equal(consumer.read(5), numbers(7, 12))


def test_fetch_session_follows_seeks_and_assignments(t):
    """Some of the four partitions share a broker, so they change while the session waits for the others."""
    t.topic(4)
    consumer = t.reader(partitions=4)
    everything = [[t.name, partition] for partition in range(4)]
    for partition in range(4):
        t.fill(numbers(0, 3), partition)
        equal(consumer.read(3), numbers(0, 3))
        equal(consumer.step(), [])
        consumer.seek(topic=t.name, partition=partition, offset=1)
        t.fill(["3"], partition)
        equal(consumer.read(3), numbers(1, 4))
        equal(consumer.step(), [])
        consumer.assign(partitions=everything[:partition] + everything[partition + 1 :])
        t.fill(["4"], partition)
        equal(consumer.step(), [])
        consumer.assign(partitions=everything)
        equal(consumer.read(5), numbers(0, 5))


def test_consumer_passes_the_gaps_of_a_compacted_topic(t):
    topic = t.topic(configs={"cleanup.policy": "compact", "max.compaction.lag.ms": "1", "delete.retention.ms": "0"})
    producer = t.create("producer")
    # The record at the last offset always stays, so another one follows the tombstone.
    pairs = [("a", "1"), ("b", "1"), ("a", "2"), ("b", None), ("c", "1")]
    producer.write([record(topic, value, key=key) for key, value in pairs])
    consumer = t.reader(group=t.name)

    def offsets_from(offset):
        consumer.records.clear()
        consumer.seek(topic=topic, partition=0, offset=offset)
        poll_until([consumer], lambda: consumer.position(topic=topic, partition=0) == 5, "the end is reached")
        return [each["offset"] for each in consumer.records]

    until(lambda: offsets_from(0) == [2, 4], "two records are left")
    equal(offsets_from(3), [4])
    consumer.commit()
    equal(t.committed(), {0: 5})
    producer.send(records=[record(topic, "no key")])
    equal([result["error"]["reason"] for result in producer.flush()], ["INVALID_RECORD"])


def test_offset_reset_none_reports_instead_of_skipping(t):
    t.topic()
    t.fill(numbers(0, 3))
    consumer = t.reader("none", group=t.name)
    with fails_with("NO_OFFSET"):
        consumer.read(1)
    consumer.seek(topic=t.name, partition=0, offset=100)
    with fails_with("OFFSET_OUT_OF_RANGE"):
        consumer.read(1)
    consumer.seek(topic=t.name, partition=0, offset=1)
    equal(consumer.read(2), ["1", "2"])


def test_offset_out_of_range_resets_to_earliest(t):
    t.topic()
    t.fill(numbers(0, 3))
    consumer = t.reader()
    consumer.seek(topic=t.name, partition=0, offset=100)
    equal(consumer.read(3), numbers(0, 3))


def test_latest_skips_old_records_but_not_a_new_partition(t):
    topic = t.topic()
    t.fill(["old"])
    consumer = t.member("latest")
    producer = t.create("producer")
    until(lambda: producer.write([record(topic, "probe")]) and consumer.step(), "the consumer has its position")
    t.admin.add_partitions(topic=topic, partitions=2)
    t.fill(numbers(0, 5), partition=1)
    poll_until([consumer], lambda: len(consumer.values(1)) >= 5, "the new partition is read")
    equal((set(consumer.values(0)), consumer.values(1)), ({"probe"}, numbers(0, 5)))


def test_position_does_not_carry_over_to_a_recreated_topic(t):
    t.topic()
    t.fill(numbers(0, 10))
    consumers = [t.reader(), t.member()]
    for consumer in consumers:
        equal(consumer.read(10), numbers(0, 10))
    # Frozen, the clients cannot notice the moment at which the topic is missing.
    with t.driver.frozen():
        admin = t.create("admin", t.other_driver)
        admin.delete_topic(topic=t.name)
        admin.create_topic(topic=t.name, partitions=1)
        t.fill(numbers(100, 125))
    for consumer in consumers:
        equal(consumer.read(25), numbers(100, 125))


def test_group_resumes_at_the_commit(t):
    t.topic()
    t.fill(numbers(0, 5))
    first = t.member()
    first.read(5)
    first.commit()
    t.fill(numbers(5, 8))
    first.read(3)
    first.close()
    equal(t.committed(), {0: 5})
    equal(t.member("latest").read(3), numbers(5, 8))


def test_commit_covers_only_returned_records(t):
    t.topic()
    t.fill(numbers(0, 2000))
    consumer = t.reader(group=t.name)
    returned = len(consumer.read(1))
    consumer.commit()
    equal(t.committed(), {0: returned})
    consumer.close()
    t.fill(["last"])
    equal(t.reader(group=t.name).read(2001 - returned), [*numbers(returned, 2000), "last"])


def test_rebalance_is_incremental_and_hands_over_positions(t):
    topic = t.topic(4)
    producer = t.create("producer")

    def write(value):
        producer.write([record(topic, value, partition=partition) for partition in range(4)])

    write("a")
    # The session outlasts the test, so only leaving the group frees the partitions.
    first = t.member(commit_on_revoke=True, session_timeout_ms=600_000)
    first.read(4)
    second = t.member(commit_on_revoke=True, session_timeout_ms=600_000)
    poll_until([first, second], lambda: len(second.owned) == 2, "the second member has two partitions")
    equal([event for event in first.events if event[0] != "assigned"], [("revoked", second.owned)])
    write("b")
    equal((first.read(2), second.read(2)), (["b", "b"], ["b", "b"]))
    second.close()
    write("c")
    equal(first.read(4), ["c"] * 4)


def test_expired_member_loses_its_partitions_and_rejoins(t):
    t.topic()
    t.fill(["0"])
    expired = t.member(session_timeout_ms=4000, heartbeat_interval_ms=500)
    expired.read(1)
    seen = len(expired.events)
    with t.driver.frozen():
        t.fill(["1"])
        successor = t.member(driver=t.other_driver)
        equal(successor.read(2), ["0", "1"])
        successor.commit()
        successor.close()
    t.fill(["2"])
    equal(expired.read(1), ["2"])
    equal([kind for kind, _ in expired.events[seen:][:2]], ["lost", "assigned"])
