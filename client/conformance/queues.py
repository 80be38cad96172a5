"""Queues in every client. README.md describes the handler of the drivers' workers."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

from balsa._cluster import Cluster
from balsa.v1 import config_pb2, queue_pb2
from harness import TEST_TIMEOUT, b64, equal, record, text, until
from suite import fails_with, numbers

LOCK_MS = 3_000


def call(t, request, response):
    options = t.cluster.python_options(single_address=False)
    with contextlib.closing(Cluster(**options)) as cluster:
        return cluster.request(request, response, TEST_TIMEOUT)


def configure(t, options):
    changes = [{"name": name, "operation": "OPERATION_SET", "value": str(value)} for name, value in options.items()]
    request = config_pb2.AlterConfigsRequest(type="CONFIG_RESOURCE_TYPE_GROUP", name=t.name, changes=changes)
    call(t, request, config_pb2.AlterConfigsResponse)


def counts(t):
    request = queue_pb2.DescribeQueueRequest(group=t.name, topic=t.name)
    return call(t, request, queue_pb2.DescribeQueueResponse).queues[0].counts


def queue_of(t, driver=None, **options):
    return t.create("queue", driver, group=t.name, topic=t.name, **options)


def receive(queue, count):
    deliveries = []

    def step():
        deliveries.extend(queue.receive(max_records=count - len(deliveries), wait_ms=1_000))
        return len(deliveries) == count

    until(step, f"{count} records arrive")
    return deliveries


def await_handlers(queue, count):
    until(lambda: len(queue.progress()["started"]) >= count, f"{count} handlers have started")


def with_dead_letters(t, options):
    dead = t.topic() + "-dead"
    t.admin.create_topic(topic=dead, partitions=1)
    configure(t, {"errors.deadletterqueue.topic.name": dead} | options)
    return t.create("queue", group=dead, topic=dead)


def causes(records):
    return {text(each["value"]): text(dict(each["headers"])["__dlq.errors.message"]) for each in records}


def shut_down(queue):
    queue.stop_worker()
    queue.unblock()
    queue.await_worker()
    return queue.progress()


def test_queue_confirms_each_acknowledgement(t):
    queue = queue_of(t)
    with fails_with("UNKNOWN_TOPIC"):
        receive(queue, 1)
    queue.work(concurrency=1)
    with fails_with("UNKNOWN_TOPIC"):
        queue.await_worker()
    written = record(t.topic(), None, "key", headers=[["trace", b64("1")], ["none", None]], timestamp=1234)
    t.create("producer").write([written, record(t.name, "again"), record(t.name, "invalid")])
    deliveries = receive(queue, 3)
    equal({name: deliveries[0][name] for name in written}, written)
    first, second, third = (each["receipt"] for each in deliveries)
    sent = [[first, "renew"], ["nonsense", "accept"], [second, "release"], [third, "reject"]]
    equal(queue.acknowledge(acknowledgements=sent), [None, "INVALID_RECEIPT", None, None])
    (again,) = receive(queue, 1)
    equal((again["offset"], again["delivery_count"]), (1, 2))
    sent = [[first, "accept"], [second, "accept"], [again["receipt"], "accept"]]
    equal(queue.acknowledge(acknowledgements=sent), [None, "STALE_RECEIPT", None])
    equal(queue.receive(max_records=1, wait_ms=0), [])


def test_queue_returns_a_record_without_using_up_a_delivery(t):
    t.topic()
    configure(t, {"share.delivery.count.limit": 2})
    t.fill(["again"])
    queue = queue_of(t)
    for _ in range(3):
        (delivery,) = receive(queue, 1)
        equal(delivery["delivery_count"], 1)
        equal(queue.acknowledge(acknowledgements=[[delivery["receipt"], "return"]]), [None])


def test_queue_divides_acknowledgements_that_exceed_a_request(t):
    t.topic()
    t.fill(numbers(0, 2_000))
    queue = queue_of(t)
    receipts = [each["receipt"] for each in receive(queue, 2_000)]
    sent = [[receipts[0], "renew"]] * 10_001 + [["nonsense", "accept"]]
    sent += [[receipt, "accept"] for receipt in receipts[:500]]
    sent += [[receipt, "reject", "€" * 800] for receipt in receipts[500:]] + [["nonsense", "accept"]]
    errors = {index: error for index, error in enumerate(queue.acknowledge(acknowledgements=sent)) if error}
    equal(errors, {10_001: "INVALID_RECEIPT", len(sent) - 1: "INVALID_RECEIPT"})
    found = counts(t)
    equal((found.accepted, found.dropped), (500, 1_500))


def test_queue_worker_acknowledges_the_outcome_of_its_handler(t):
    dead_letters = with_dead_letters(t, {"share.delivery.count.limit": 2})
    failing = ["fail", "unusual", "unprintable"]
    values = [*failing, "reject", "retry", "block", *numbers(0, 200)]
    t.fill(values)
    queue = queue_of(t)
    queue.work(concurrency=4)
    await_handlers(queue, len(values) + len(failing))
    progress = shut_down(queue)
    equal((sorted(value for value, _ in progress["started"]), progress["lost"]), (sorted(values + failing), []))
    found = counts(t)
    equal((found.accepted, found.delayed, found.locked), (201, 1, 0))
    cause_of = causes(receive(dead_letters, 4))
    assert "it failed" in cause_of["fail"] and "it is invalid" in cause_of["reject"], cause_of
    assert "€" * 300 in cause_of["unusual"] and "\ufffd" not in cause_of["unusual"], cause_of


def test_queue_worker_gives_up_only_the_record_that_ends_its_process(t):
    dead_letters = with_dead_letters(t, {"share.delivery.count.limit": 2, "share.record.lock.duration.ms": 1_500})
    # The slow records are running when the process ends, in each attempt that they share with the crash.
    values = ["slow", "slow", "crash", "slow", *numbers(0, 4)]
    t.fill(values)
    queue = queue_of(t)
    # Leaves each record one delivery, so that one crash would use up those of the neighbors.
    queue.acknowledge(acknowledgements=[[each["receipt"], "release"] for each in receive(queue, len(values))])
    for _ in range(10):
        if not counts(t).backlog:
            break
        with t.driver.another() as driver:
            worker = queue_of(t, driver)
            # The process may end before it has responded.
            with contextlib.suppress(AssertionError):
                worker.work(concurrency=8)
            until(lambda: driver.process.poll() is not None or not counts(t).backlog, "the worker ends or finishes")
    found = counts(t)
    equal((found.accepted, found.dead_lettered), (len(values) - 1, 1))
    equal(list(causes(receive(dead_letters, 1))), ["crash"])


def prefetching_retries(t, queue, count):
    """Starts a worker with one handler, which blocks while it holds second deliveries. Returns a second consumer."""
    t.fill(["quick", "quick", "block", *numbers(3, count)])
    other = queue_of(t, t.other_driver)
    other.acknowledge(acknowledgements=[[each["receipt"], "release"] for each in receive(other, count)])
    until(lambda: not counts(t).delayed, "the backoff ends")
    queue.work(concurrency=1)
    until(lambda: "block" in dict(queue.progress()["started"]), "the handler blocks")
    until(lambda: counts(t).accepted == 2, "the first records are accepted")
    return other


def test_queue_worker_frees_waiting_retries(t):
    t.topic()
    configure(t, {"share.delivery.count.limit": 10})
    queue = queue_of(t)
    other = prefetching_retries(t, queue, 30)
    equal({(each["offset"], each["delivery_count"]) for each in receive(other, 27)}, {(n, 2) for n in range(3, 30)})
    equal(shut_down(queue)["lost"], [])


def test_queue_worker_returns_its_prefetched_records_when_it_stops(t):
    t.topic()
    configure(t, {"share.delivery.count.limit": 10})
    queue = queue_of(t)
    other = prefetching_retries(t, queue, 30)
    equal(len(shut_down(queue)["started"]), 3)
    equal({each["delivery_count"] for each in receive(other, 27)}, {2})


def test_queue_worker_starts_no_expired_record(t):
    t.topic()
    configure(t, {"share.delivery.count.limit": 10, "share.record.lock.duration.ms": 2_000})
    queue = queue_of(t)
    other = prefetching_retries(t, queue, 30)
    with ThreadPoolExecutor() as pool, t.driver.frozen():
        # The handler ends as soon as the process continues, before a renewal can reveal the expired locks.
        pool.submit(queue.unblock)
        other.acknowledge(acknowledgements=[[each["receipt"], "accept"] for each in receive(other, 28)])
    until(lambda: queue.progress()["lost"], "the worker reports the lock of the running record")
    equal([value for value, _ in shut_down(queue)["started"]], ["quick", "quick", "block"])


def test_queue_worker_starts_no_record_of_a_late_response(t):
    t.topic()
    configure(t, {"share.record.lock.duration.ms": 1_000})
    t.fill(["quick"])
    queue, other = queue_of(t), queue_of(t, t.other_driver)
    queue.work(concurrency=1)
    until(lambda: queue.progress()["started"] and counts(t).accepted, "the worker waits for more")
    with t.driver.frozen():
        t.fill(["late"])
        other.acknowledge(acknowledgements=[[receive(other, 1)[0]["receipt"], "accept"]])
    t.fill(["next"])
    until(lambda: "next" in dict(queue.progress()["started"]), "the worker goes on")
    assert "late" not in dict(shut_down(queue)["started"])


def test_queue_worker_keeps_only_the_records_that_it_works_on(t):
    t.topic()
    configure(t, {"share.record.lock.duration.ms": LOCK_MS})
    t.fill(["quick", "block", *numbers(2, 11)])
    queue, other = queue_of(t), queue_of(t, t.other_driver)
    queue.work(concurrency=1)
    await_handlers(queue, 2)
    rest = receive(other, 9)
    equal(sorted(each["offset"] for each in rest), list(range(2, 11)))
    other.acknowledge(acknowledgements=[[each["receipt"], "accept"] for each in rest])
    queue.stop_worker()
    equal(other.receive(max_records=1, wait_ms=LOCK_MS), [])
    queue.unblock()
    queue.await_worker()
    equal((queue.progress()["lost"], counts(t).backlog), ([], 0))


def test_queue_worker_reports_a_lost_lock_once(t):
    t.topic()
    configure(t, {"share.record.lock.duration.ms": 500})
    t.fill(["block"])
    queue = queue_of(t)
    queue.work(concurrency=1)
    await_handlers(queue, 1)
    with t.driver.frozen():
        receive(queue_of(t, t.other_driver), 1)
    until(lambda: queue.progress()["lost"], "the worker reports the lock")
    equal(shut_down(queue)["lost"], ["STALE_RECEIPT"])


def test_queue_worker_repeats_an_acknowledgement_without_a_response(t):
    t.topic()
    t.fill(["block"])
    forward, options = t.port_forward()
    queue = queue_of(t, **options)
    queue.work(concurrency=1)
    await_handlers(queue, 1)
    forward.drop_responses = True
    queue.stop_worker()
    queue.unblock()
    until(lambda: counts(t).accepted == 1, "the record is accepted")
    forward.recover()
    queue.await_worker()
    equal(queue.progress(), {"started": [["block", 1]], "lost": []})


@contextlib.contextmanager
def holding_locks(t):
    """Checks that a worker keeps one record of each broker, whatever happens meanwhile."""
    t.topic(3)
    t.create("producer").write([record(t.name, "block", partition=partition) for partition in range(3)])
    queue = queue_of(t)
    queue.work(concurrency=3)
    await_handlers(queue, 3)
    yield
    equal(shut_down(queue), {"started": [["block", 1]] * 3, "lost": []})
    until(lambda: counts(t).accepted == 3, "the records are accepted")
