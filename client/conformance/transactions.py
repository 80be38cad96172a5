"""The transactional behavior that every client must have. The tests run like those of suite.py."""

from harness import b64, equal, poll_until, record, until
from suite import fails_with, numbers


def producer_of(t, driver=None, **options):
    producer = t.create("producer", driver, transactional_id=t.name, **options)
    producer.init_transactions()
    return producer


def begin(t, producer, *values, partition=0):
    producer.begin_transaction()
    return producer.write([record(t.name, value, partition=partition) for value in values])


def committed_reader(t, **options):
    return t.reader(isolation_level="read_committed", **options)


def test_read_committed_sees_whole_committed_transactions(t):
    t.topic(2)
    producer = producer_of(t)
    for value, end in (("aborted", producer.abort_transaction), ("committed", producer.commit_transaction)):
        begin(t, producer, value)
        producer.write([record(t.name, value, partition=1)])
        end()
    begin(t, producer, "open")
    t.fill(["behind"])
    consumer = committed_reader(t, partitions=2)
    equal(consumer.read(2), ["committed"] * 2)
    equal(t.reader().read(4), ["aborted", "committed", "open", "behind"])
    equal(consumer.step(), [])
    late = committed_reader(t, reset="latest")
    equal(late.position(topic=t.name, partition=0), 2)
    producer.commit_transaction()
    equal(consumer.read(2), ["open", "behind"])


def test_position_passes_an_aborted_tail(t):
    t.topic()
    t.fill(["plain"])
    producer = producer_of(t)
    consumer = committed_reader(t, group=t.name)
    for end in (3, 5):
        begin(t, producer, "a", "b")
        producer.abort_transaction()
        poll_until([consumer], lambda: consumer.position(topic=t.name, partition=0) == end, "the tail is skipped")
    equal(consumer.values(0), ["plain"])
    consumer.commit()
    equal(t.committed(), {0: 5})


def test_offsets_commit_with_their_transaction(t):
    t.topic()
    t.fill(numbers(0, 3))
    producer = producer_of(t)
    member = t.member(isolation_level="read_committed")
    member.read(3)
    producer.begin_transaction()
    producer.send_offsets(consumer=member.name)
    producer.abort_transaction()
    equal(t.reader(group=t.name).read(3), numbers(0, 3))
    producer.begin_transaction()
    producer.send_offsets(consumer=member.name)
    t.fill(["3"])
    # Without a stable offset, this consumer would start at offset 0.
    successor = t.reader(group=t.name)
    equal([each for _ in range(8) for each in successor.step()], [])
    equal(t.committed().get(0, 0), 0)
    producer.commit_transaction()
    equal(successor.read(1), ["3"])
    equal(t.committed(), {0: 3})


def test_new_producer_fences_the_old_one(t):
    t.topic()
    old = producer_of(t)
    begin(t, old, "zombie")
    new = producer_of(t, t.other_driver)
    with fails_with("PRODUCER_FENCED"):
        old.commit_transaction()
    with fails_with("PRODUCER_FENCED"):
        old.begin_transaction()
    begin(t, new, "successor")
    new.commit_transaction()
    equal(committed_reader(t).read(1), ["successor"])


def test_producer_continues_after_its_transaction_was_aborted(t):
    t.topic()
    producer = producer_of(t)
    reader = t.reader(group=t.name)
    reader.seek(topic=t.name, partition=0, offset=0)

    def send():
        # The partition accepts the transaction's records until its marker arrives, which follows the abort's response.
        watcher, end = committed_reader(t), t.end_offset()
        poll_until([watcher], lambda: watcher.position(topic=t.name, partition=0) == end, "the marker is written")
        producer.send(records=[record(t.name, "late")])
        equal(producer.flush()[0]["error"]["reason"], "TRANSACTION_ABORTED")
        producer.commit_transaction()

    for notice in (producer.commit_transaction, send, lambda: producer.send_offsets(consumer=reader.name)):
        begin(t, producer, "aborted")
        equal(t.admin.describe_transaction(transactional_id=t.name), {"open": True, "partitions": [[t.name, 0]]})
        t.admin.abort_transaction(transactional_id=t.name)
        with fails_with("TRANSACTION_ABORTED"):
            notice()
        producer.abort_transaction()
    begin(t, producer, "kept")
    producer.commit_transaction()
    equal(committed_reader(t).read(1), ["kept"])
    assert t.name in t.admin.list_transactions()


def test_abandoned_transaction_times_out(t):
    t.topic()
    producer = producer_of(t, transaction_timeout_ms=3000)
    producer.begin_transaction()
    producer.send(records=[record(t.name, "abandoned")])
    producer.flush()
    t.fill(["behind"])
    equal(committed_reader(t).read(1), ["behind"])
    until(lambda: not t.admin.describe_transaction(transactional_id=t.name)["open"], "the transaction has ended")
    with fails_with("TRANSACTION_ABORTED"):
        producer.commit_transaction()
    producer.abort_transaction()
    producer.begin_transaction()


def test_rejected_record_prevents_the_commit(t):
    t.topic(configs={"max.message.bytes": "2000"})
    producer = producer_of(t)
    begin(t, producer, "aborted")
    producer.send(records=[record(t.name, "x" * 3000)])
    equal(producer.flush()[0]["error"]["reason"], "RECORD_TOO_LARGE")
    with fails_with("RECORD_TOO_LARGE"):
        producer.commit_transaction()
    producer.abort_transaction()
    begin(t, producer, "kept")
    producer.commit_transaction()
    equal(committed_reader(t).read(1), ["kept"])


def test_calls_in_the_wrong_state_write_nothing(t):
    t.topic()
    producer = t.create("producer", transactional_id=t.name)
    with fails_with("ILLEGAL_STATE"):
        producer.begin_transaction()
    producer.init_transactions()
    for call in (producer.init_transactions, producer.commit_transaction, producer.abort_transaction):
        with fails_with("ILLEGAL_STATE"):
            call()
    producer.send(records=[record(t.name, "outside")])
    equal(producer.flush()[0]["error"]["reason"], "ILLEGAL_STATE")
    producer.begin_transaction()
    with fails_with("ILLEGAL_STATE"):
        producer.begin_transaction()
    producer.commit_transaction()
    equal(t.end_offset(), 0)


def test_close_aborts_through_one_address(t):
    t.topic()
    _, options = t.port_forward()
    producer = producer_of(t, transaction_timeout_ms=600_000, **options)
    begin(t, producer, "unfinished")
    producer.close()
    t.fill(["behind"])
    equal(committed_reader(t, **options).read(1), ["behind"])


def test_write_transaction_commits_once(t):
    t.topic(2)
    producer = t.create("producer", transactional_id=t.name)
    records = [record(t.name, value, partition=int(value) % 2) for value in numbers(0, 3)]
    request = {"records": records, "group": t.name, "offsets": [[t.name, 0, 7, None]]}
    for _ in range(2):
        equal(producer.write_transaction(sequence=1, **request), [[0, 0], [1, 0], [0, 1]])
    with fails_with("OFFSET_MISMATCH"):
        producer.write_transaction(sequence=2, **request)
    records[0]["value"] = b64("next")
    producer.write_transaction(sequence=3, records=records[:1], group=t.name, offsets=[[t.name, 0, 8, 7]])
    equal(committed_reader(t).read(3), ["0", "2", "next"])
    until(lambda: t.committed() == {0: 8}, "the offset is committed")


test_write_transaction_commits_once.languages = {"python", "asyncio", "typescript"}
