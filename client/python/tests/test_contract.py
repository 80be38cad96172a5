"""The rules of docs/reference/client-contract.md."""

import logging
from collections import Counter
from unittest.mock import patch

from balsa._call import Call
from balsa._errors import AttemptError, BalsaError
from balsa._held_records import HeldRecords
from balsa._queue_calls import QueueCalls
from balsa.v1.group_pb2 import GroupHeartbeatRequest, GroupHeartbeatResponse
from balsa.v1.offset_pb2 import CommitOffsetsRequest, CommitOffsetsResponse
from balsa.v1.produce_pb2 import ProduceRequest, ProduceResponse
from balsa.v1.queue_pb2 import ReceiveRequest, ReceiveResponse
from balsa.v1.topic_pb2 import DeleteTopicRequest, DeleteTopicResponse
from simulation import BROKERS, A, B, C, Simulation

logging.getLogger("balsa").addHandler(logging.NullHandler())

TWELVE = [(broker, 1) for broker in BROKERS] * 4


def first_calls(**counts):
    """Returns an is_held for so many calls of each method."""
    left = Counter(counts)

    def is_held(method):
        left[method] -= 1
        return left[method] >= 0

    return is_held


class EveryRole:
    def begin(self, single_address=False):
        self.connect(single_address)
        self.role()
        return self.run_for(5)

    def test_fills_a_narrow_link_on_two_connections_per_broker(self):
        self.leaders = TWELVE
        self.assertTrue(self.begin())
        self.assertGreater(self.run_for(20), 0.8 * self.rate)
        self.assertEqual(6, self.opened)

    def test_fills_a_narrow_link_to_a_single_address(self):
        self.leaders = TWELVE
        self.begin(single_address=True)
        self.assertGreater(self.run_for(20), 0.8 * self.rate)
        self.assertEqual([A, A], [each.endpoint for each in self.connections])

    def test_follows_the_rate_of_the_link(self):
        self.rate, self.record_size = 10_000_000, 10_000
        self.assertGreater(self.begin(), 0.5 * self.rate)
        self.rate = 50_000
        self.run_for(40)
        for _ in range(5):
            self.assertGreater(self.run_for(4), 0.5 * self.rate)

    def test_largest_record_crosses_a_very_slow_link(self):
        self.rate, self.record_size = 20_000, 1 << 20
        self.begin()
        self.assertTrue(self.run_for(150))
        self.assertGreater(self.run_for(160), 0.9 * self.rate)

    def test_leaves_an_isolated_leader(self):
        self.begin()
        self.isolated, self.leaders = {A: self.leaders}, [(B, 2)]
        self.run_for(3)
        self.assertEqual(B, self.served_by)

    def test_is_forwarded_to_an_unreachable_leader_until_it_responds(self):
        self.begin()
        self.silent.add(A)
        self.assertTrue(self.run_for(5))
        self.silent.clear()
        self.run_for(3)
        self.assertEqual(A, self.served_by)

    def test_is_forwarded_to_a_leader_without_an_address(self):
        self.leaders = [(None, 1)]
        self.assertTrue(self.begin())

    def test_replaces_forgotten_connections(self):
        self.begin(single_address=True)
        for connection in self.connections:
            connection.forgotten = True
        self.assertTrue(self.run_for(5))

    def test_replaces_a_forgotten_data_connection(self):
        self.begin()
        for connection in self.connections:
            connection.forgotten = bool(connection.methods & {"Produce", "Fetch"})
        self.assertTrue(self.run_for(8))

    def test_gets_past_a_frozen_broker_behind_a_proxy(self):
        self.rate, self.record_size = 10_000_000, 1 << 20
        self.begin(single_address=True)
        self.is_held = first_calls(Produce=3, Fetch=3, Check=1)
        self.run_for(3)
        self.assertTrue(self.run_for(6))

    def test_waits_for_a_slow_broker_behind_a_proxy(self):
        self.begin(single_address=True)
        self.delays = {"Produce": 7, "Fetch": 7}
        self.run_for(20)
        self.sent.clear()
        self.assertTrue(self.run_for(70))
        self.assertLessEqual(self.sent.count("Produce") + self.sent.count("Fetch"), 10)

    def test_largest_record_crosses_a_very_slow_link_to_a_proxy(self):
        self.rate, self.record_size = 20_000, 1 << 20
        self.begin(single_address=True)
        self.assertTrue(self.run_for(160))
        self.assertGreater(self.run_for(160), 0.9 * self.rate)

    def test_logs_a_lasting_outage_and_its_end(self):
        self.begin()
        self.silent.update(BROKERS)
        with self.assertLogs("balsa", "INFO") as logs:
            self.run_for(70)
            self.assertLessEqual(len(self.connections), 9)
            self.silent.clear()
            self.assertTrue(self.run_for(4))
        first, second, last = [line for line in logs.output if "rogress" in line]
        self.assertRegex(first, "No progress on t-0 for 30 s; broker a:1, last error: .")
        self.assertIn("for 60 s", second)
        self.assertIn("Progress on t-0 resumed after", last)


class ProducerTest(EveryRole, Simulation):
    role = Simulation.produce

    def test_write_that_waits_at_the_broker_leaves_the_link_to_others(self):
        self.leaders, self.stalled, self.record_size = [(A, 1), (A, 1)], {0}, 200_000
        self.assertTrue(self.begin())

    def test_expiring_backlog_still_fills_the_link(self):
        self.connect()
        self.produce(delivery_timeout=5)
        self.run_for(10)
        self.assertGreater(self.run_for(20), 0.7 * self.rate)


class ConsumerTest(EveryRole, Simulation):
    role = Simulation.consume

    def test_repeats_a_large_fetch_smaller_before_its_timeout(self):
        self.rate, self.record_size = 10_000_000, 100_000
        self.begin()
        self.rate = 250_000
        self.assertTrue(self.run_for(7))


class ProxyTest(Simulation):
    def setUp(self):
        super().setUp()
        self.connect(single_address=True)

    def seconds_until_done(self, call):
        while not call.done():
            self.run_for(0.05)
        return self.now - call.started

    def test_abandons_stuck_calls_without_a_growing_timeout(self):
        self.is_held = lambda method: method not in ("Check", "GetMetadata")
        for request, response, expected in 3 * [
            (CommitOffsetsRequest(group="g"), CommitOffsetsResponse, 1.5),
            (GroupHeartbeatRequest(group="g", max_wait_ms=3_000), GroupHeartbeatResponse, 4.5),
        ]:
            call = self.cluster.start(request, response)
            self.assertAlmostEqual(expected, self.seconds_until_done(call), delta=0.11)
            with self.assertRaises(AttemptError) as raised:
                self.cluster.finish(call)
            self.assertEqual((True, False), (raised.exception.retriable, raised.exception.definitely_not_written))

    def test_cancels_a_stuck_receive_and_doubles_its_timeout(self):
        self.is_held = lambda method: method == "Receive"
        for expected in (4, 7):
            call = self.cluster.start(ReceiveRequest(wait_ms=1_000), ReceiveResponse)
            self.assertAlmostEqual(expected, self.seconds_until_done(call), delta=0.2)
            held = [each for link in self.connections for each in link.exchanges if each.response is None]
            self.assertEqual([], held, "an open receive could lock records that no handler gets")
            with self.assertRaises(AttemptError):
                self.cluster.finish(call)

    def test_stuck_call_leads_to_a_new_connection(self):
        self.is_held = first_calls(CommitOffsets=1)
        call = self.cluster.start(CommitOffsetsRequest(group="g"), CommitOffsetsResponse)
        self.seconds_until_done(call)
        self.assertRaises(AttemptError, self.cluster.finish, call)
        self.cluster.start(CommitOffsetsRequest(group="g"), CommitOffsetsResponse)
        self.assertEqual(2, self.opened)

    def test_change_waits_for_a_round_of_probes_and_is_not_repeated(self):
        result = Call.result

        def wait(call):
            self.seconds_until_done(call)
            return result(call)

        self.is_held = first_calls(Check=1, DeleteTopic=1)
        started = self.now
        with patch.object(Call, "result", wait), self.assertRaises(BalsaError) as raised:
            self.cluster.request(DeleteTopicRequest(), DeleteTopicResponse, 60, idempotent=False)
        self.assertEqual(["Check"] * 16 + ["DeleteTopic"], [each for each in self.sent if each != "GetMetadata"])
        self.assertFalse(raised.exception.definitely_not_written)
        self.assertGreater(self.now - started, 59)

    def test_small_fetch_leaves_a_frozen_broker_behind_a_load_balancer(self):
        self.rate = 50_000
        self.consume()
        self.run_for(10)
        for connection in self.connections:
            connection.forgotten, connection.tcp_timeout = "Fetch" in connection.methods, 1_000
        self.assertTrue(self.run_for(9))


class ThrottledTest(Simulation):
    def test_fetch_is_repeated_with_a_growing_backoff(self):
        self.connect()
        self.consume()
        self.throttled = {"Fetch"}
        self.run_for(10)
        self.assertIn(self.sent.count("Fetch"), range(10, 15))
        self.throttled.clear()
        self.assertTrue(self.run_for(2))

    def test_backoff_of_heartbeats_and_receives_grows_until_a_success(self):
        self.connect()
        for method, request, response in 2 * [
            ("GroupHeartbeat", GroupHeartbeatRequest(), GroupHeartbeatResponse),
            ("Receive", ReceiveRequest(), ReceiveResponse),
        ]:
            for backoff in 0.1, 0.2, 0.4, 0.8, 1, 1, None:
                self.throttled = {method} if backoff else set()
                call = self.cluster.start(request, response)
                self.run_for(0.1)
                if backoff:
                    with self.assertRaises(AttemptError) as raised:
                        self.cluster.finish(call)
                    self.assertEqual((True, backoff), (raised.exception.retriable, raised.exception.backoff))
                else:
                    self.cluster.finish(call)


class RoutingTest(Simulation):
    def commit(self):
        return self.cluster.start(CommitOffsetsRequest(group="g"), CommitOffsetsResponse, timeout=60)

    def test_leaves_a_broker_with_an_older_or_no_leader(self):
        self.leaders = [(C, 2)]
        self.connect()
        self.isolated = {A: [(A, 1)], B: [("", 2)]}
        for following in B, C, C:
            self.run_for(5)
            self.assertEqual((C, following), (self.cluster.leader(self.partitions[0]), self.cluster.via("")))

    def test_forgets_a_term_that_no_broker_confirms(self):
        self.connect()
        self.leaders = [(B, 0)]
        self.run_for(40)
        self.assertEqual(B, self.cluster.leader(self.partitions[0]))

    def test_waits_for_a_slow_coordinator_until_it_has_moved(self):
        self.connect()
        self.isolated = {A: self.leaders}
        call = self.commit()
        self.run_for(6)
        self.assertFalse(call.done())
        self.leaders = [(C, 2)]
        self.run_for(1)
        self.assertTrue(call.done())
        with self.assertRaises(AttemptError) as raised:
            call.result()
        self.assertEqual((C, False), (raised.exception.leader, raised.exception.definitely_not_written))

    def test_call_that_is_unsafe_to_repeat_waits_longer_for_a_silent_broker(self):
        self.connect()
        self.silent.add(A)
        call = self.commit()
        call.repeatable = False
        for seconds, done in (10, False), (1, True):
            self.run_for(seconds)
            self.assertEqual(done, call.done())

    def test_replaces_idle_connections_with_a_forgotten_one(self):
        self.connect()
        self.cluster.start(ProduceRequest(), ProduceResponse, B)
        self.run_for(1)
        for connection in self.connections:
            connection.forgotten = True
        self.commit()
        self.run_for(3)
        self.assertFalse(any(each.forgotten for each in self.connections))

    def test_commits_go_to_the_coordinator_once_it_is_found(self):
        self.leaders = [(C, 1)]
        self.connect()
        self.assertEqual(A, self.commit().endpoint)
        self.run_for(1)
        self.assertEqual(C, self.commit().endpoint)

    def test_replaced_connection_is_still_probed(self):
        self.connect(single_address=True)
        for connection in self.connections:
            connection.forgotten = True
        call = self.commit()
        self.cluster._transport._links[A].renew()
        self.run_for(4)
        self.assertTrue(call.done())

    def test_leaves_a_coordinator_that_had_moved_before_the_call(self):
        self.connect()
        self.isolated, self.leaders = {A: self.leaders}, [(C, 2)]
        call = self.commit()
        self.run_for(2)
        self.assertTrue(call.done())

    def test_leaves_a_silent_coordinator_as_soon_as_it_has_a_successor(self):
        self.connect()
        self.commit()
        self.run_for(1)
        self.silent.add(A)
        self.leaders = [(C, 2)]
        call = self.commit()
        self.run_for(1)
        self.assertTrue(call.done())

    def test_receive_gets_time_to_arrive_after_a_leader_has_moved(self):
        self.connect()
        request = ReceiveRequest(max_bytes=128 << 10)
        self.isolated, self.leaders = {A: self.leaders}, [(C, 2)]
        call = self.cluster.start(request, ReceiveResponse, partitions=self.partitions)
        for done in False, True:
            self.run_for(3)
            self.assertEqual(done, call.done())

    def test_own_pause_is_no_failure_of_the_broker(self):
        self.connect()
        self.silent.add(A)
        call = self.commit()
        self.run_for(1.5)
        self.now += 5
        self.run_for(0.2)
        self.assertFalse(call.done())

    def test_stops_probing_a_broker_that_it_does_not_need(self):
        self.connect()
        self.silent.add(A)
        self.run_for(90)
        self.assertNotIn(A, [each.endpoint for each in self.connections])

    def test_reconnects_to_a_single_address_that_knows_no_leader(self):
        self.connect(single_address=True)
        (first,) = self.connections
        self.isolated = {A: [("", 1)]}
        self.run_for(6)
        self.assertNotIn(first, self.connections)
        self.run_for(120)
        self.assertLess(self.opened, 12)


class QueueTest(Simulation):
    def setUp(self):
        super().setUp()
        self.connect()
        self.calls = QueueCalls(self.cluster, "g", "t", 0)
        response = ReceiveResponse(lock_ms=2_000, deliveries=[{"receipt": "r"}])
        self.finish = patch.object(self.cluster, "finish", return_value=response).start()

    def test_short_locks_take_a_fraction_of_the_window(self):
        for expected in 128 << 10, 32 << 10:
            self.calls.receive(1, 0)
            self.assertEqual(expected, self.finish.call_args.args[0].request.max_bytes)

    def test_prefetch_covers_the_round_trip(self):
        for round_trip, expected in (0.001, 32), (0.08, 210), (1, 500):
            records, now = HeldRecords(concurrency=1, retry_for=60), self.now + round_trip
            records.add(self.calls.receive(1, 0)[0], now)
            records.finish(records.start(now), None, now + 0.001)
            self.assertAlmostEqual(expected, records.demand(), delta=1)
