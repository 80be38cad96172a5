package dev.balsa.broker.peer.transport;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.PeerTlsMode;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.security.PeerTls;
import dev.balsa.broker.security.TestPeerTls;
import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.testing.Copy;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The peer transport over real sockets: delivery, drops and failure detection. */
@Timeout(180)
class TcpPeerTransportTest {
    private final List<TestBroker> brokers = new ArrayList<>();

    private final long pinnedBytes = PooledByteBufAllocator.DEFAULT.pinnedDirectMemory();

    @AfterEach
    void closeAllWithoutLeakingABuffer() {
        brokers.forEach(TestBroker::close);
        await().untilAsserted(() -> assertEquals(
                0, Math.max(0, PooledByteBufAllocator.DEFAULT.pinnedDirectMemory() - pinnedBytes), "leaked bytes"));
    }

    private TestBroker broker(int id, int port, int loops, @Nullable PeerTls tls) {
        brokers.add(new TestBroker(id, port, TestBroker.CLUSTER, TestBroker.LONG_TIMEOUTS, loops, tls));
        return brokers.getLast();
    }

    private TestBroker broker(int id) {
        return broker(id, 0, TestBroker.CLUSTER, TestBroker.LONG_TIMEOUTS);
    }

    private TestBroker broker(int id, int port, String cluster, TransportSettings settings) {
        TestBroker broker = new TestBroker(id, port, cluster, settings);
        brokers.add(broker);
        return broker;
    }

    private static void awaitConnected(TestBroker one, TestBroker other) {
        await().pollInterval(Duration.ofMillis(5)).until(() -> one.isConnectedTo(other));
    }

    private static RaftMessage heartbeat(long round) {
        return new RaftMessage.Heartbeat(1, round, 0);
    }

    private static RaftMessage append(long prevIndex, int bytes) {
        List<Entry> entries = List.of(RandomMessages.data(prevIndex + 1, 1, bytes));
        return new RaftMessage.AppendEntries(1, 1, prevIndex, 1, 0, entries);
    }

    @Test
    void messagesAreOrderedPerConnection() {
        TestBroker one = broker(1);
        TestBroker two = broker(2);
        TestBroker.connect(one, two);
        awaitConnected(one, two);
        int iterations = 300;
        int perIteration = 10;
        int count = iterations * perIteration;
        for (int iteration = 0; iteration < iterations; iteration++) {
            RaftMessage[] messages = new RaftMessage[2 * perIteration];
            for (int i = 0; i < perIteration; i++) {
                messages[2 * i] = heartbeat((long) iteration * perIteration + i);
                messages[2 * i + 1] = append((long) iteration * perIteration + i, 100);
            }
            one.send(two, messages);
        }
        await().until(() -> two.received.size() == 2 * count);
        long round = 0;
        long index = 0;
        for (GroupMessage message : two.received) {
            assertEquals(one.replica(), message.from());
            assertEquals(two.replica(), message.to());
            if (message.message() instanceof RaftMessage.Heartbeat heartbeat) {
                assertEquals(round++, heartbeat.round());
            } else if (message.message() instanceof RaftMessage.AppendEntries append) {
                assertEquals(index++, append.prevIndex());
            }
        }
        assertEquals(count, round);
        assertEquals(count, index);
        assertEquals(0, one.unreachable.get());
    }

    /** No timeout expires during the test, so only the closed socket can reveal the crash. */
    @Test
    void deadPeerIsReportedPromptlyAndOnlyAFewTimes() {
        TestBroker one = broker(1);
        TestBroker two = broker(2);
        TestBroker.connect(one, two);
        awaitConnected(one, two);
        int before = one.refused.get();
        two.kill();
        await().pollInterval(Duration.ofMillis(5)).until(() -> one.refused.get() > before);
        await("in-flight windows are released too").until(() -> one.unreachable.get() >= 1);
        await().until(() -> one.refused.get() >= before + PeerLink.CRASH_REPORTS);
        // Further connection attempts must not report it again.
        await().pollDelay(Duration.ofSeconds(1)).until(() -> true);
        assertEquals(before + PeerLink.CRASH_REPORTS, one.refused.get());
    }

    /**
     * The backoff outlasts the test, so only the peer's inbound connection can trigger the reconnect (about 30 ms when
     * idle).
     */
    @Test
    void inboundConnectionTriggersReconnect() {
        TestBroker one = broker(1, 0, TestBroker.CLUSTER, settings(32 << 20, Duration.ofHours(1)));
        TestBroker two = broker(2);
        TestBroker.connect(one, two);
        awaitConnected(one, two);
        int refusedBefore = one.refused.get();
        int port = two.port();
        two.kill();
        await().until(() -> one.refused.get() > refusedBefore);
        await().pollDelay(Duration.ofMillis(300)).until(() -> true);
        assertFalse(one.isConnectedTo(two));
        TestBroker again = broker(2, port, TestBroker.CLUSTER, TestBroker.LONG_TIMEOUTS);
        again.addPeer(one);
        awaitConnected(one, again);
        one.send(again, heartbeat(7));
        await().until(() -> again.received.size() == 1);
    }

    @Test
    @Tag("full") // Measures the backoff.
    void reconnectsWithinMaximumBackoff() {
        TestBroker one = broker(1, 0, TestBroker.CLUSTER, TransportSettings.DEFAULT);
        TestBroker two = broker(2);
        one.addPeer(two);
        awaitConnected(one, two);
        int port = two.port();
        two.kill();
        await().pollDelay(Duration.ofSeconds(2)).until(() -> true);
        TestBroker again = broker(2, port, TestBroker.CLUSTER, TestBroker.LONG_TIMEOUTS);
        long startedAt = System.nanoTime();
        awaitConnected(one, again);
        long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedAt);
        assertTrue(tookMs < 4_000, "connected after " + tookMs + " ms");

        int refusedBefore = one.refused.get();
        again.kill();
        await().until(() -> one.refused.get() > refusedBefore);
    }

    @Test
    @Tag("full") // The handshake timeout must expire for one attempt, but not for the next.
    void resetMarksPeerDeadButSilenceDoesNot() throws IOException {
        TestBroker one = broker(1, 0, TestBroker.CLUSTER, TransportSettings.DEFAULT);
        try (ServerSocket silent = new ServerSocket()) {
            silent.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            one.addPeer(2, new Endpoint("127.0.0.1", silent.getLocalPort()));
            try (Socket control = silent.accept();
                    Socket data = silent.accept()) {
                // Exceed the attempt timeout: the kernel accepts but no response comes, as with a paused process.
                await().pollDelay(Duration.ofMillis(2_500)).until(() -> true);
                assertEquals(0, one.refused.get());
                control.setSoLinger(true, 0);
                data.setSoLinger(true, 0);
            }
            try (Socket control = silent.accept();
                    Socket data = silent.accept()) {
                control.setSoLinger(true, 0);
                data.setSoLinger(true, 0);
            }
            await().until(() -> one.refused.get() > 0);
        }
    }

    @Test
    void rejectsBrokersOfAnotherCluster() {
        TestBroker one = broker(1);
        TestBroker stranger = broker(2, 0, "another-cluster", TestBroker.LONG_TIMEOUTS);
        TestBroker.connect(one, stranger);
        await().until(() ->
                one.counters().rejectedHandshakes() > 0 && stranger.counters().rejectedHandshakes() > 0);
        assertFalse(one.isConnectedTo(stranger));
        assertEquals(0, one.refused.get(), "it is not dead");
        one.send(stranger, heartbeat(1));
        assertEquals(1, one.counters().droppedNotConnected());
    }

    @Test
    void addressesThatLeadToTheWrongBrokerAreNotUsed() {
        TestBroker one = broker(1);
        TestBroker three = broker(3);
        one.addPeer(2, three.address());
        one.addPeer(4, one.address());
        await().until(() -> one.counters().rejectedHandshakes() > 0);
        assertFalse(one.transport.isConnected(2));
        assertFalse(one.transport.isConnected(4));
        one.addPeer(2, broker(2).address());
        await().until(() -> one.transport.isConnected(2));
    }

    @Test
    void messagesForAFormerDataDirectoryAreDropped() {
        TestBroker one = broker(1);
        TestBroker two = broker(2);
        one.addPeer(two);
        awaitConnected(one, two);
        ReplicaId former = new ReplicaId(2, new UUID(5, 5));
        one.transport.send(2, List.of(new GroupMessage(new RaftGroupId(1), one.replica(), former, heartbeat(1))));
        one.send(two, heartbeat(2));
        await().until(() -> two.received.size() == 1);
        assertEquals(heartbeat(2), two.received.element().message());
        assertEquals(1, two.counters().droppedWrongIncarnation());
    }

    @Test
    void slowPeerCausesBackpressureWithBoundedMemory() {
        TransportSettings small = settings(1 << 20);
        TestBroker one = broker(1, 0, TestBroker.CLUSTER, small);
        TestBroker two = broker(2, 0, TestBroker.CLUSTER, small);
        one.addPeer(two);
        awaitConnected(one, two);
        two.consumesImmediately = false;
        int sent = 0;
        // The window and the socket buffers absorb a few megabytes before the queue fills.
        for (; sent < 1_000 && one.counters().droppedQueueFull() == 0; sent++) {
            one.send(two, append(sent, 64 << 10));
        }
        assertTrue(sent < 1_000, "the queue is bounded");
        await().until(() -> one.unreachable.get() > 0);
        await().until(() -> !two.unconsumed.isEmpty());

        one.send(two, heartbeat(1));
        await("the control connection is unaffected")
                .until(() -> two.received.stream()
                        .anyMatch(message -> message.message().equals(heartbeat(1))));
        assertTrue(
                two.received.size() * (64 << 10) <= 3 * small.receiveWindowBytes(),
                two.received.size() + " messages wait");
        two.consumeAll();
        int dropped = (int) one.counters().droppedQueueFull();
        int expected = sent - dropped + 1;
        await().until(() -> two.received.size() == expected);
    }

    @Test
    void largeEntryArrivesWholeUnlessThePeerLacksTheMemory() {
        TestBroker one = broker(1);
        TestBroker two = broker(2);
        one.addPeer(two);
        awaitConnected(one, two);
        List<Entry> entries = List.of(RandomMessages.data(1, 1, 9 << 20), RandomMessages.data(2, 1, 10));
        one.send(two, append(1, 10), new RaftMessage.AppendEntries(1, 1, 0, 0, 0, entries), append(3, 10));
        await().until(() -> two.received.size() == 3);
        var received =
                (RaftMessage.AppendEntries) List.copyOf(two.received).get(1).message();
        assertArrayEquals(
                entries.stream().map(Entry::frame).toArray(),
                received.entries().stream().map(Entry::frame).toArray());

        one.send(two, append(4, 2 * TestBroker.MAX_BATCH_BYTES + 1_000), heartbeat(5));
        await().until(() -> two.received.size() == 4);
        assertEquals(1, one.counters().droppedTooLarge());
    }

    @Test
    void largeEntriesForSlowPeersShareOneLimit() {
        TestBroker leader = broker(1);
        List<TestBroker> peers = new ArrayList<>();
        for (int i = 0; i <= QueuedLargeEntries.MAX_ENTRIES; i++) {
            peers.add(stalledPeer(leader, i + 2));
        }
        int bytes = 15 << 20;
        RaftMessage shared = append(100, bytes);
        leader.send(peers.getFirst(), shared);
        for (TestBroker peer : peers.subList(1, peers.size())) {
            leader.send(peer, append(100, bytes));
        }
        assertEquals(1, leader.counters().droppedQueueFull());
        leader.send(peers.getLast(), shared);
        assertEquals(1, leader.counters().droppedQueueFull(), "it takes no more memory");

        for (TestBroker peer : peers) {
            peer.isPaused = false;
            peer.transport.resume();
            await().until(() -> peer.received.size() == 1);
        }
        leader.send(peers.getLast(), append(101, bytes), append(102, bytes));
        assertEquals(1, leader.counters().droppedQueueFull(), "sent entries are released");
    }

    /** The peer reads nothing after the handshake, so the kernel's buffers stay smaller than a large entry. */
    private TestBroker stalledPeer(TestBroker leader, int id) {
        TestBroker peer = broker(id);
        leader.addPeer(peer);
        awaitConnected(leader, peer);
        peer.isPaused = true;
        return peer;
    }

    @Test
    void senderDropsOversizedMessage() {
        TransportSettings small = settings(32 << 20);
        TestBroker one = broker(1, 0, TestBroker.CLUSTER, small);
        TestBroker two = broker(2, 0, TestBroker.CLUSTER, small);
        one.addPeer(two);
        awaitConnected(one, two);
        one.send(two, append(1, small.messageMaxBytes()), append(2, small.messageMaxBytes() - 1_000), heartbeat(3));
        await().until(() -> two.received.size() == 2);
        assertEquals(1, one.counters().droppedTooLarge());
        await().until(() -> one.unreachable.get() > 0);
        assertTrue(one.isConnectedTo(two));
    }

    @Test
    void announcesLeadershipOnConnectAndChange() {
        TestBroker one = broker(1);
        TestBroker two = broker(2);
        int groups = 10_000;
        for (int id = 1; id <= groups; id++) {
            one.leaderships.observe(new RaftGroupId(id), id % 7 + 1, id % 2 + 1);
        }
        TestBroker.connect(one, two);
        await().until(() ->
                new Leadership(10_000 % 7 + 1, 1).equals(two.leaderships.leadership(new RaftGroupId(groups))));
        await().until(() -> {
            int announced = 0;
            for (int id = 1; id <= groups; id++) {
                announced += two.leaderships.leadership(new RaftGroupId(id)) == null ? 0 : 1;
            }
            return announced == groups / 2;
        });
        one.leaderships.observe(new RaftGroupId(1), 50, 1);
        await().until(() -> new Leadership(50, 1).equals(two.leaderships.leadership(new RaftGroupId(1))));
        two.leaderships.observe(new RaftGroupId(1), 51, 2);
        await().until(() -> new Leadership(51, 2).equals(one.leaderships.leadership(new RaftGroupId(1))));

        int port = two.port();
        two.kill();
        TestBroker again = broker(2, port, TestBroker.CLUSTER, TestBroker.LONG_TIMEOUTS);
        again.addPeer(one);
        await().until(() ->
                new Leadership(10_000 % 7 + 1, 1).equals(again.leaderships.leadership(new RaftGroupId(groups))));
    }

    @Test
    void disconnectsFromRemovedPeer() {
        TestBroker one = broker(1);
        TestBroker two = broker(2);
        one.addPeer(two);
        awaitConnected(one, two);
        one.addresses.remove(2);
        one.transport.onAddressesChanged();
        assertFalse(one.isConnectedTo(two));
        one.send(two, append(1, 10));
        assertEquals(1, one.counters().droppedNotConnected());
        one.addPeer(two);
        awaitConnected(one, two);
        await().until(() -> one.unreachable.get() > 0);
    }

    @ParameterizedTest(name = "{0} against {1} loops, TLS: {2}")
    @CsvSource({"1, 1, false", "4, 4, false", "4, 4, true", "1, 3, false", "3, 1, true", "2, 3, false"})
    void aResponseReturnsToTheLeadersLoop(int leaderLoops, int followerLoops, boolean hasTls, @TempDir Path ca)
            throws IOException {
        PeerTls tls = hasTls ? TestPeerTls.issue(ca, "127.0.0.1", PeerTlsMode.REQUIRE) : null;
        TestBroker leader = broker(1, 0, leaderLoops, tls);
        TestBroker follower = broker(2, 0, followerLoops, tls);
        TestBroker.connect(leader, follower);
        assertExchanges(leader, follower);
        assertEquals(0, leader.counters().handoffs());
        assertEquals(leaderLoops % followerLoops == 0, follower.counters().handoffs() == 0);
    }

    @Test
    void aPeerMayRestartWithAnotherNumberOfLoops() {
        TestBroker steady = broker(1, 0, 2, null);
        int port = 0;
        for (int loops : List.of(4, 1, 3)) {
            TestBroker restarted = broker(2, port, loops, null);
            port = restarted.port();
            TestBroker.connect(steady, restarted);
            assertExchanges(restarted, steady);
            assertExchanges(steady, restarted);
            restarted.kill();
            await().until(() -> !steady.isConnectedTo(restarted));
        }
    }

    /** Replicates an entry in each of several groups, and checks on which threads the messages arrive. */
    private static void assertExchanges(TestBroker leader, TestBroker follower) {
        awaitConnected(leader, follower);
        awaitConnected(follower, leader);
        for (int id = 1; id <= 12; id++) {
            RaftGroupId group = new RaftGroupId(id);
            leader.received.clear();
            follower.received.clear();
            Thread leaderLoop = leader.sendFromLoop(follower, group, append(id, 50_000 * id));
            await().pollInterval(Duration.ofMillis(1)).until(() -> follower.received.size() == 1);
            Thread followerLoop = follower.sendFromLoop(leader, group, new RaftMessage.AppendAccepted(1, 1, id));
            await().pollInterval(Duration.ofMillis(1)).until(() -> leader.received.size() == 1);
            assertEquals(leaderLoop, leader.receivingThreads.get(group));
            if (leader.channels.loops() == follower.channels.loops()) {
                assertEquals(followerLoop, follower.receivingThreads.get(group));
            }
        }
    }

    @ParameterizedTest(name = "TLS: {0}")
    @ValueSource(booleans = {false, true})
    void followersShareTheCopyOfAnEntry(boolean hasTls, @TempDir Path ca) throws IOException {
        PeerTls tls = hasTls ? TestPeerTls.issue(ca, "127.0.0.1", PeerTlsMode.REQUIRE) : null;
        TestBroker leader = broker(1, 0, 1, tls);
        List<TestBroker> followers = List.of(broker(2, 0, 1, tls), broker(3, 0, 1, tls));
        followers.forEach(leader::addPeer);
        followers.forEach(follower -> awaitConnected(leader, follower));
        RaftMessage[] appends = {append(1, 5_000), append(2, 10), append(3, 1 << 20), append(4, 5_000)};
        leader.channels.thread(0).execute(() -> followers.forEach(follower -> leader.send(follower, appends)));
        followers.forEach(follower -> await().until(() -> follower.received.size() == appends.length));
        assertTrue(leader.counters().sharedBytes() > (1 << 20) + 10_000);
    }

    @ParameterizedTest(name = "TLS: {0}")
    @ValueSource(booleans = {false, true})
    void aDetourCarriesBothDirectionsAndHidesItsFailure(boolean hasTls, @TempDir Path ca) throws IOException {
        PeerTls tls = hasTls ? TestPeerTls.issue(ca, "127.0.0.1", PeerTlsMode.REQUIRE) : null;
        TestBroker leader = broker(1, 0, 3, tls);
        TestBroker first = broker(2, 0, 2, tls);
        TestBroker second = broker(3, 0, 1, tls);
        TestBroker follower = broker(4, 0, 3, tls);
        second.addPeer(follower);
        awaitConnected(second, follower);
        first.route(follower, second);
        first.addPeer(follower);
        awaitConnected(first, follower);
        TestBroker.connect(leader, follower);
        awaitConnected(leader, follower);

        leader.route(follower, first);
        await().until(() -> leader.counters().connectionsLost() == 4);
        assertExchanges(leader, follower);
        follower.received.clear();
        leader.send(follower, append(1, 15 << 20));
        await().until(() -> follower.received.size() == 1);
        assertTrue(first.counters().relayedBytes() > 15 << 20);
        assertTrue(second.counters().relayedBytes() > 15 << 20);

        first.route(follower, follower);
        await("the relays follow the new route").until(() -> leader.counters().connectionsLost() == 8);
        awaitConnected(leader, follower);
        first.kill();
        await().until(() -> leader.counters().connectionsLost() == 12);
        leader.route(follower, follower);
        awaitConnected(leader, follower);
        assertEquals(0, leader.refused.get(), "the target has not crashed");
    }

    @Test
    void onlyBrokersWithATrustedCertificateForTheirHostConnect(@TempDir Path directory) throws IOException {
        PeerTls trusted = TestPeerTls.issue(directory.resolve("ca"), "127.0.0.1", PeerTlsMode.REQUIRE);
        PeerTls otherHost = TestPeerTls.issue(directory.resolve("ca"), "elsewhere", PeerTlsMode.REQUIRE);
        PeerTls stranger = TestPeerTls.issue(directory.resolve("other"), "127.0.0.1", PeerTlsMode.REQUIRE);
        assertTlsFailure(null, trusted, "the broker requires TLS");
        assertTlsFailure(trusted, null, "does not use TLS");
        assertTlsFailure(trusted, otherHost, "is for another host");
        assertTlsFailure(trusted, stranger, "not signed by a trusted CA");
    }

    private void assertTlsFailure(@Nullable PeerTls own, @Nullable PeerTls other, String expected) {
        Status status = DisconnectReasonTest.attempt(
                        broker(1, 0, 1, own).channels, broker(2, 0, 1, other).address())
                .join();
        assertTrue(String.valueOf(PeerTlsErrors.describe(status)).contains(expected), status::toString);
        assertEquals(DisconnectReason.OTHER, DisconnectReason.of(status));
    }

    @Test
    void aHostNameIsResolved() {
        TestBroker one = broker(1);
        one.addPeer(2, new Endpoint("localhost", broker(2).port()));
        await().until(() -> one.transport.isConnected(2));
    }

    @Test
    void aPausedBrokerReadsNothingAndLosesNothing() {
        TestBroker one = broker(1);
        TestBroker two = broker(2);
        one.addPeer(two);
        awaitConnected(one, two);
        two.isPaused = true;
        one.send(two, heartbeat(1), append(1, 10));
        await().during(Duration.ofMillis(200)).until(two.received::isEmpty);
        two.isPaused = false;
        two.transport.resume();
        await().until(() -> two.received.size() == 2);
    }

    /** The peer's kernel still acknowledges everything, as with a frozen process. */
    @Test
    void aSilentPeerIsDisconnectedButNotReportedAsDead() {
        TransportSettings quick = Copy.of(TestBroker.LONG_TIMEOUTS)
                .with(TransportSettings::idlePingInterval, Duration.ofMillis(20))
                .with(TransportSettings::silenceTimeout, Duration.ofMillis(200))
                .build();
        TestBroker one = broker(1, 0, TestBroker.CLUSTER, quick);
        one.addPeer(broker(2));
        await().until(() -> one.counters().connectionsLost() >= 2);
        assertEquals(0, one.refused.get());
    }

    private static TransportSettings settings(int dataQueueBytes) {
        return settings(dataQueueBytes, TestBroker.LONG_TIMEOUTS.reconnectMin());
    }

    private static TransportSettings settings(int dataQueueBytes, Duration reconnectPause) {
        TransportSettings usual = TestBroker.LONG_TIMEOUTS;
        return Copy.of(usual)
                .with(TransportSettings::dataQueueBytes, dataQueueBytes)
                .with(TransportSettings::messageMaxBytes, 2 << 20)
                .with(TransportSettings::receiveWindowBytes, 256 << 10)
                .with(TransportSettings::reconnectMin, reconnectPause)
                .with(
                        TransportSettings::reconnectMax,
                        reconnectPause.compareTo(usual.reconnectMax()) > 0 ? reconnectPause : usual.reconnectMax())
                .build();
    }
}
