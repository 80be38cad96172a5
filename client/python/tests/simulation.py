"""Steps a client with a manual clock and without threads, against three model brokers behind one link."""

import math
import threading
import unittest
from concurrent.futures import Future
from dataclasses import dataclass
from unittest.mock import patch

from balsa import TopicPartition
from balsa._cluster import Cluster
from balsa._errors import AttemptError
from balsa._fetcher import Cursor, Fetcher
from balsa._send_queue import RECORD_OVERHEAD, Pending
from balsa._sender import Sender
from balsa.v1 import common_pb2, fetch_pb2, group_pb2, metadata_pb2, produce_pb2

BROKERS = A, B, C = "a:1", "b:1", "c:1"
STEP = 0.05


@dataclass(eq=False)
class Exchange:
    response: bytes | None
    left: float
    deadline: float
    on_end: object
    ready: float = 0


class Connection:
    """Stands in for Channel. It carries one exchange after another, so that probes wait behind data."""

    def __init__(self, world, endpoint, tcp_timeout):
        self.world, self.endpoint, self.tcp_timeout = world, endpoint, tcp_timeout or math.inf
        self.exchanges, self.methods, self.forgotten = [], set(), False
        self.delivered = world.now
        world.connections.append(self)
        world.opened += 1

    def call(self, path, message, timeout, _headers, on_end):
        method = path.rpartition("/")[2]
        self.methods.add(method)
        self.world.sent.append(method)
        response = None if self.world.is_held(method) else self.world.serve(self.endpoint, method, message)
        exchange = Exchange(response, len(message) + len(response or b""), self.world.now + timeout, on_end)
        exchange.ready = self.world.now + self.world.delays.get(method, 0)
        if method in self.world.throttled:
            exchange.response, exchange.left = AttemptError("THROTTLED", "evicted"), 0
        self.exchanges.append(exchange)
        return lambda: self.end(exchange, AttemptError("CANCELLED", "cancelled", False))

    def probe(self, on_end, timeout=math.inf):
        response = None if self.world.is_held("Check") else b""
        self.exchanges.append(Exchange(response, 0, self.world.now + timeout, on_end))

    def close(self):
        self.world.connections.remove(self)

    def end(self, exchange, outcome):
        if exchange in self.exchanges:
            self.exchanges.remove(exchange)
            exchange.on_end(outcome)

    def carry(self, budget):
        now, cut = self.world.now, self.forgotten or self.endpoint in self.world.silent
        self.delivered = self.delivered if cut else now
        for exchange in list(self.exchanges):
            if now >= self.delivered + self.tcp_timeout:
                self.end(exchange, AttemptError("UNAVAILABLE", "connection timed out", False))
            elif now >= exchange.deadline:
                self.end(exchange, AttemptError("DEADLINE_EXCEEDED", "deadline exceeded", False))
            elif not cut and budget > 0 and exchange.response is not None and now >= exchange.ready:
                exchange.left, budget = exchange.left - budget, budget - exchange.left
                if exchange.left <= 0:
                    self.end(exchange, exchange.response)


class Simulation(unittest.TestCase):
    def setUp(self):
        self.now, self.rate, self.record_size = 0.0, 250_000, 1_000
        self.connections, self.opened, self.silent, self.roles = [], 0, set(), []
        # The leader and term of each partition. The first is also the coordinator. "" is no leader, and None one
        # without an address.
        self.leaders = [(A, 1)]
        # The brokers without peers, and the leaders that they believe in. They hold all requests but lookups.
        self.isolated = {}
        # The partitions whose writes never commit.
        self.stalled = set()
        # Whether a proxy gives the next call of a method to a frozen broker.
        self.is_held = lambda method: False
        # The methods of all calls, the seconds that brokers take for a method, and the methods that they reject.
        self.sent, self.delays, self.throttled = [], {}, set()
        # The bytes of records that the application has seen acknowledged or has read.
        self.done, self.served_by = 0, ""
        patch("time.monotonic", lambda: self.now).start()
        patch("threading.Thread").start()
        patch("balsa._transport.Channel", lambda endpoint, _, timeout: Connection(self, endpoint, timeout)).start()
        self.addCleanup(patch.stopall)

    def connect(self, single_address=False):
        self.cluster = Cluster(A, single_address, None)
        self.cluster.watch(["t"])
        self.partitions = [TopicPartition("t", number) for number in range(len(self.leaders))]
        self.run_for(1)

    def produce(self, delivery_timeout=10_000):
        sender = Sender(
            self.cluster,
            threading.Event(),
            linger=0,
            batch_size=1 << 20,
            buffer_size=16 << 20,
            delivery_timeout=delivery_timeout,
        )
        record, sent = common_pb2.Record(value=bytes(self.record_size)), 0

        def count(future):
            self.done += 0 if future.exception() else self.record_size

        def step():
            nonlocal sent
            for _ in range(50):
                pending = Pending(record, self.record_size + RECORD_OVERHEAD, Future())
                pending.future.add_done_callback(count)
                if not sender.offer(self.partitions[sent % len(self.partitions)], pending, True):
                    break
                sent += 1
            sender._receive()
            sender._send()
            sender._complete()

        self.roles.append(step)

    def consume(self):
        fetcher = Fetcher(self.cluster, None, "earliest", 0, "", lambda: None)
        for partition in self.partitions:
            fetcher.put(Cursor(partition, position=0))

        def step():
            fetcher.advance(manual=True)
            self.done += self.record_size * len(fetcher.take(100_000))

        self.roles.append(step)

    def run_for(self, seconds):
        """Returns the bytes per second that the application has seen."""
        before = self.done
        for _ in range(round(seconds / STEP)):
            self.now += STEP
            busy = sum(any(each.left > 1_000 for each in connection.exchanges) for connection in self.connections)
            for connection in list(self.connections):
                connection.carry(self.rate * STEP / max(busy, 1))
            self.cluster._monitor.step(self.now)
            for step in self.roles:
                step()
        return (self.done - before) / seconds

    def serve(self, broker, method, message):
        """Returns None to hold the request."""
        hints = [
            {"leader_id": -1 if each == "" else 1, "endpoint": each, "leader_epoch": term}
            for each, term in self.isolated.get(broker, self.leaders)
        ]
        if method == "GetMetadata":
            response = metadata_pb2.GetMetadataResponse(cluster_id="c")
            for number, endpoint in enumerate(BROKERS):
                response.brokers.add(id=number, endpoint=endpoint)
            partitions = [{"partition": number, "leader": hint} for number, hint in enumerate(hints)]
            response.topics.add(name="t", topic_id="1", partitions=partitions)
        elif method == "FindCoordinator":
            response = group_pb2.FindCoordinatorResponse(coordinator=hints[0])
        elif broker in self.isolated:
            return None
        elif method == "Produce":
            self.served_by = broker
            writes = produce_pb2.ProduceRequest.FromString(message).writes
            if any(write.target.partition in self.stalled for write in writes):
                return None
            response = produce_pb2.ProduceResponse(results=[{} for _ in writes])
        elif method == "Fetch":
            self.served_by = broker
            response = self.fetch(broker, fetch_pb2.FetchRequest.FromString(message))
        else:
            return b""
        return response.SerializeToString()

    def fetch(self, broker, request):
        first, response = request.partitions[0], fetch_pb2.FetchResponse()
        result = response.partitions.add(target=first.target)
        if request.no_forward and self.leaders[first.target.partition][0] != broker:
            result.error.reason = "NOT_LEADER"
            return response
        for index in range(max(1, (request.max_bytes or 3 << 20) // self.record_size)):
            result.data.records.records.add(offset=first.offset + index, value=bytes(self.record_size))
        return response
