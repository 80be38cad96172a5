"""Tests of the Python client's own API, which the driver protocol does not reach."""

import contextlib
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from balsa import Acl, Admin, BalsaError, Consumer, EndOffsetMismatchError, Producer, Record, Security, TopicPartition
from balsa._errors import AttemptError
from balsa._transport import Transport
from balsa.v1.fetch_pb2 import FetchRequest
from balsa.v1.produce_pb2 import ProduceRequest
from harness import TEST_TIMEOUT, equal, until
from suite import numbers


def raised(action, kind=BalsaError):
    try:
        action()
    except kind as error:
        return error
    raise AssertionError(f"expected {kind.__name__}, but the call succeeded")


def consumer_of(t, **options):
    return Consumer(**t.cluster.python_options(), group=t.name, auto_offset_reset="earliest", **options)


def producer_code(t):
    security = t.cluster.security and f"balsa.Security(**{t.cluster.security!r})"
    return f"balsa.Producer({t.cluster.bootstrap!r}, security={security}, linger=100)"


def test_invalid_security_options_are_rejected_before_any_request(t):
    def admin(**options):
        return Admin("localhost:1", security=Security(**options))

    assert "belong together" in str(raised(lambda: admin(user="a"), ValueError))
    assert "cannot read missing.pem" in str(raised(lambda: admin(ca_file="missing.pem"), ValueError))
    assert "no PEM certificate" in str(raised(lambda: admin(ca_file=__file__), ValueError))
    assert "resource_name" in str(raised(lambda: Acl("User:a", "READ", "TOPIC"), ValueError))
    assert "hidden" not in repr([Security(user="a", password="hidden"), Security(token="hidden")])
    with admin(token=lambda: 1 / 0) as failing:
        equal(raised(failing.list_topics).reason, "CREDENTIALS_MISSING")


def test_send_reports_permanent_errors_at_once(t):
    t.topic()
    with Producer(**t.cluster.python_options(), max_block=float("inf")) as producer:
        equal(raised(lambda: producer.send(t.name + "-missing", b"")).reason, "UNKNOWN_TOPIC")
        equal(raised(lambda: producer.send(t.name, b"", partition=1)).reason, "UNKNOWN_PARTITION")
        equal(raised(lambda: producer.send(t.name, bytes(33 << 20))).reason, "RECORD_TOO_LARGE")
    equal(raised(lambda: producer.send(t.name, b"")).reason, "CLOSED")


def test_buffer_is_bounded_and_close_tells_sent_from_unsent(t):
    t.topic()
    forward, options = t.port_forward()
    with Producer(**t.cluster.python_options(**options), buffer_size=10_000, max_block=3) as producer:

        def connect():
            # max_block also limits the first lookup of the topic.
            try:
                return producer.send(t.name, b"").result(TEST_TIMEOUT)
            except BalsaError as error:
                equal((error.reason, error.definitely_not_written), ("TIMEOUT", True))

        until(connect, "the producer knows the topic")
        forward.drop_responses = True
        sent = producer.send(t.name, bytes(4000))
        until(lambda: t.end_offset() == 2, "the batch is in flight")
        unsent = producer.send(t.name, bytes(4000))
        equal(raised(lambda: producer.send(t.name, bytes(4000))).reason, "BUFFER_FULL")
        producer.close(timeout=0)
    equal([future.exception(0).definitely_not_written for future in (sent, unsent)], [False, True])


def test_reconnecting_does_not_depend_on_the_backup_poller_of_grpc(t):
    forward, _ = t.port_forward()
    forward.connections_to_reject = 3
    security = t.cluster.security and f"balsa.Security(**{t.cluster.security!r})"
    program = f"import balsa\nwith balsa.Admin({forward.address!r}, security={security}) as admin: admin.list_topics()"
    without_poller = os.environ | {"GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS": "0"}
    subprocess.run([sys.executable, "-c", program], check=True, timeout=TEST_TIMEOUT, env=without_poller)


def test_exit_flushes_the_producer(t):
    program = f"import balsa; {producer_code(t)}.send({t.topic()!r}, b'')"
    subprocess.run([sys.executable, "-c", program], check=True, timeout=TEST_TIMEOUT)
    equal(t.end_offset(), 1)


def test_callback_that_exits_does_not_stop_the_producer(t):
    program = (
        f"import balsa, sys; p = {producer_code(t)}; topic = {t.topic()!r}; "
        "p.send(topic, b'').add_done_callback(lambda _: sys.exit(1)); p.flush(); p.send(topic, b''); p.close()"
    )
    subprocess.run([sys.executable, "-c", program], check=True, timeout=TEST_TIMEOUT, capture_output=True)
    equal(t.end_offset(), 2)


def test_close_during_an_exception_does_not_commit(t):
    t.topic()
    t.fill(numbers(0, 10))

    def crash():
        consumer = consumer_of(t)
        try:
            consumer.subscribe(t.name)
            for record in consumer:
                raise ValueError(record.offset)
        finally:
            consumer.close()

    equal(raised(crash, ValueError).args, (0,))
    equal(t.committed().get(0, 0), 0)


def test_automatic_commit_covers_only_processed_records(t):
    t.topic()
    t.fill(numbers(0, 10))
    with consumer_of(t) as consumer:
        consumer.subscribe(t.name)
        equal([record.offset for _, record in zip(range(3), consumer)], [0, 1, 2])
    equal(t.committed(), {0: 2})

    def crash():
        with consumer_of(t) as consumer:
            consumer.subscribe(t.name)
            raise ValueError(consumer.poll(TEST_TIMEOUT)[0].offset)

    equal(raised(crash, ValueError).args, (2,))
    equal(t.committed(), {0: 2})


def test_close_in_another_thread_commits_no_unprocessed_record(t):
    t.topic()
    t.fill(numbers(0, 10))
    consumer = consumer_of(t)
    consumer.subscribe(t.name)
    with ThreadPoolExecutor() as pool:
        equal([pool.submit(consumer.poll, TEST_TIMEOUT, 1).result()[0].offset for _ in range(3)], [0, 1, 2])
        pool.submit(consumer.close).result()
        equal(t.committed(), {0: 2})

        consumer, offsets = consumer_of(t, auto_commit_interval=0.01), []
        consumer.subscribe(t.name)
        loop = pool.submit(lambda: [offsets.append(record.offset) for record in consumer])
        try:
            until(lambda: t.committed() == {0: 10}, "the loop waits for more records")
        finally:
            consumer.close()
        loop.result(TEST_TIMEOUT)
    equal(offsets, list(range(2, 10)))


def test_close_in_a_signal_handler_ends_the_loop(t):
    t.topic()
    t.fill(numbers(0, 1))
    security = t.cluster.security and f"balsa.Security(**{t.cluster.security!r})"
    program = f"""
import balsa, signal
consumer = balsa.Consumer({t.cluster.bootstrap!r}, security={security}, group={t.name!r}, auto_offset_reset="earliest")
consumer.subscribe({t.name!r})
signal.signal(signal.SIGALRM, lambda *_: consumer.close())
for record in consumer:
    signal.alarm(1)
"""
    subprocess.run([sys.executable, "-c", program], check=True, timeout=TEST_TIMEOUT)
    equal(t.committed(), {0: 1})


def test_records_of_an_abandoned_loop_or_interrupted_poll_are_returned_again(t):
    t.topic()
    t.fill(numbers(0, 10))
    with consumer_of(t, auto_commit_interval=None) as consumer:
        consumer.subscribe(t.name, on_revoke=lambda _: consumer.commit())
        equal([next(iter(consumer)).offset for _ in range(2)], [0, 0])
        consumer.commit()
        with mock.patch("balsa._fetcher.decode", side_effect=KeyboardInterrupt):
            raised(lambda: consumer.poll(TEST_TIMEOUT), KeyboardInterrupt)
        equal(consumer.poll(TEST_TIMEOUT)[0].offset, 1)
    equal(t.committed(), {0: 1})


def test_slow_application_leaves_the_group_and_callback_errors_skip_nothing(t):
    t.topic()
    t.fill(numbers(0, 2))

    def on_lost(partitions):
        raise ValueError(partitions)

    with consumer_of(t, max_poll_interval=2, auto_commit_interval=None) as consumer:
        consumer.subscribe(t.name, on_lost=on_lost)
        equal(consumer.poll(TEST_TIMEOUT, max_records=1)[0].offset, 0)
        successor = t.member(driver=t.other_driver)
        successor.read(2)
        successor.close()
        equal(raised(consumer.commit).reason, "UNKNOWN_MEMBER")
        equal(raised(lambda: consumer.poll(TEST_TIMEOUT), ValueError).args, ([(t.name, 0)],))
        equal(consumer.poll(TEST_TIMEOUT)[0].offset, 0)


def test_pause_positions_and_time_lookups(t):
    partition = TopicPartition(t.topic(), 0)
    with Producer(**t.cluster.python_options()) as producer:
        for timestamp in (1000, 2000, 3000):
            producer.send(t.name, b"", timestamp_ms=timestamp)
    with Admin(**t.cluster.python_options()) as admin, consumer_of(t) as consumer:
        equal([admin.offset_for_time(partition, time) for time in (1500, 4000)], [1, None])
        admin.alter_topic(t.name, {"retention.ms": "-1"})
        equal(list(admin.describe_topic(t.name).configs), ["retention.ms"])
        consumer.assign([partition])
        consumer.seek_to_end(partition)
        equal(consumer.position(partition), 3)
        consumer.seek_to_beginning(partition)
        equal(consumer.poll(TEST_TIMEOUT, max_records=1)[0].offset, 0)
        consumer.pause([partition])
        equal(consumer.poll(0), [])
        consumer.resume([partition])
        equal(consumer.poll(TEST_TIMEOUT)[0].offset, 1)


def test_transaction_block_aborts_and_the_consumer_rewinds(t):
    t.topic(2)
    t.fill(["old"])
    source = TopicPartition(t.name, 0)
    with (
        Consumer(**t.cluster.python_options(), group=t.name, auto_commit_interval=None) as consumer,
        Producer(**t.cluster.python_options(), transactional_id=t.name) as producer,
    ):
        producer.init_transactions()
        consumer.assign([source])
        equal(consumer.position(source), 1)
        t.fill(["new"])

        def process(mistake):
            (record,) = consumer.poll(TEST_TIMEOUT)
            with producer.transaction():
                producer.send(t.name, record.value, partition=1).result(TEST_TIMEOUT)
                producer.send_offsets(consumer.group_offsets())
                mistake()

        raised(lambda: process(lambda: 1 / 0), ZeroDivisionError)
        # Nothing is committed yet, and a second reset to the latest offset would skip the record.
        consumer.seek_to_committed()
        error = raised(lambda: process(lambda: raised(lambda: producer.send(t.name, b"", partition=2))))
        equal((error.reason, error.abortable, error.fatal), ("UNKNOWN_PARTITION", True, False))
        consumer.seek_to_committed()
        process(lambda: None)
        consumer.seek_to_committed()
        equal(consumer.position(source), 2)
    output = t.create("consumer", auto_offset_reset="earliest", isolation_level="read_committed")
    output.assign(partitions=[[t.name, 1]])
    output.read(1)
    equal([record["offset"] for record in output.records], [2])


def test_commit_with_an_unknown_outcome_can_only_be_repeated(t):
    t.topic()
    forward, options = t.port_forward()
    with Producer(**t.cluster.python_options(**options), transactional_id=t.name) as producer:
        producer.init_transactions()
        producer.begin_transaction()
        producer.send(t.name, b"once")
        producer.flush()
        forward.drop_responses = True
        error = raised(lambda: producer.commit_transaction(timeout=0.5))
        equal((error.reason, error.definitely_not_written), ("TIMEOUT", False))
        equal((error.abortable, error.fatal), (False, False))
        equal(raised(producer.abort_transaction).reason, "ILLEGAL_STATE")
        forward.recover()
        producer.commit_transaction()
        with Producer(**t.cluster.python_options(), transactional_id=t.name) as successor:
            successor.init_transactions()
        producer.begin_transaction()
        error = raised(producer.commit_transaction)
        equal((error.reason, error.abortable, error.fatal), ("PRODUCER_FENCED", False, True))
    equal(t.reader(isolation_level="read_committed").read(1), ["once"])


def test_append_raises_a_mismatch_error_only_if_a_lost_attempt_cannot_succeed(t):
    t.topic()
    t.fill(["0"])
    with Producer(**t.cluster.python_options()) as producer:
        start, faults = producer._cluster.start, []

        def intercept(request, *arguments, **options):
            if isinstance(request, ProduceRequest) and faults:
                raise faults.pop()
            return start(request, *arguments, **options)

        with mock.patch.object(producer._cluster, "start", intercept):
            for expected, definite in ((0, True), (2, False)):
                faults.append(AttemptError("UNAVAILABLE", "connection lost", False))
                error = raised(lambda: producer.append(t.name, 0, [Record(b"")], expected_end_offset=expected))
                equal((error.reason, error.definitely_not_written), ("END_OFFSET_MISMATCH", definite))
                equal(isinstance(error, EndOffsetMismatchError), definite)


def test_append_stays_out_of_a_recreated_topic(t):
    t.topic()
    with Producer(**t.cluster.python_options()) as producer:
        producer.append(t.name, 0, [Record(b"old")], expected_end_offset=0)
        t.admin.delete_topic(topic=t.name)
        t.topic(2)
        # Only the new topic has this partition, so the producer has to learn of it.
        producer.append(t.name, 1, [Record(b"new")], expected_end_offset=0)
        error = raised(lambda: producer.append(t.name, 0, [Record(b"old")], expected_end_offset=1))
        equal((error.reason, error.definitely_not_written), ("UNKNOWN_TOPIC", True))


def test_fetch_session_survives_faults_and_ends_on_close(t):
    t.topic()
    start, requests, faults, values = Transport.start, [], [], []

    def intercept(transport, endpoint, request, *arguments):
        fault = None
        if isinstance(request, FetchRequest):
            requests.append(request)
            fault = faults.pop() if faults and request.session.epoch > 0 else None
        if fault == "evict":
            request.session.epoch += 1
        elif fault == "interrupt":
            raise KeyboardInterrupt
        call = start(transport, endpoint, request, *arguments)
        if fault == "cancel":
            call.cancel()
        return call

    def is_settled():
        requests.clear()
        pending = bool(faults)
        with contextlib.suppress(KeyboardInterrupt):
            values.extend(record.value.decode() for record in consumer.poll(0.1))
        return not pending and len(values) >= len(written) and requests and not requests[-1].partitions

    written = []
    with mock.patch.object(Transport, "start", intercept):
        with Consumer(**t.cluster.python_options(), auto_offset_reset="earliest") as consumer:
            consumer.assign([TopicPartition(t.name, 0)])
            for name in ("evict", "cancel", "interrupt"):
                faults.append(name)
                written.append(name)
                t.fill([name])
                until(is_settled, "a request lists no partitions")
                equal(values, written)
    equal(requests[-1].session.epoch, -1)
