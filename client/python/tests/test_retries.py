"""Steps the sender with a manual clock, against brokers that respond at once."""

import threading
import unittest
from concurrent.futures import Future
from unittest.mock import Mock, patch

from balsa import TopicPartition
from balsa._send_queue import RECORD_OVERHEAD, Pending
from balsa._sender import Sender
from balsa._window import TransferWindow
from balsa.v1.common_pb2 import Record
from balsa.v1.produce_pb2 import ProduceResponse

PARTITIONS = 1_000


class RetryBudgetTest(unittest.TestCase):
    def setUp(self):
        self.now, self.attempts, self.leader, self.overloaded = 0.0, 0, "a", "a"
        patch("time.monotonic", lambda: self.now).start()
        patch("threading.Thread").start()
        self.addCleanup(patch.stopall)
        cluster = Mock(leader=lambda _: self.leader, start=self.respond, finish=Future.result)
        cluster.window.return_value = TransferWindow()
        self.sender = Sender(
            cluster, threading.Event(), linger=0, batch_size=1, buffer_size=1 << 20, delivery_timeout=120
        )
        self.sender._producer_id = 1
        self.futures = [Future() for _ in range(PARTITIONS)]
        for partition, future in enumerate(self.futures):
            self.sender.offer(TopicPartition("t", partition), Pending(Record(), RECORD_OVERHEAD, future), True)
        for _ in range(7):
            self.round_trip()
            self.now += 1

    def respond(self, request, _type, leader, *_):
        response, call = ProduceResponse(), Future()
        for _ in request.writes:
            self.attempts += 1
            response.results.add(**{"error": {"reason": "THROTTLED"}} if leader == self.overloaded else {})
        call.endpoint, call.size = leader, 0
        call.set_result(response)
        return call

    def round_trip(self):
        self.sender._send()
        self.sender._receive()
        self.sender._complete()

    def test_retries_wait_until_the_overload_ends(self):
        self.assertEqual(PARTITIONS + 100 + 5 * 10, self.attempts)
        self.overloaded = ""
        for _ in range(13):
            self.round_trip()
        self.assertTrue(all(future.result(0) for future in self.futures))

    def test_new_leader_needs_no_budget(self):
        self.leader = "b"
        self.round_trip()
        self.assertTrue(all(future.result(0) for future in self.futures))
