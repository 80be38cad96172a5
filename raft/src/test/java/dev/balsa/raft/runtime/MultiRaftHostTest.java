package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three brokers, several groups, one thread, simulated time. */
class MultiRaftHostTest {
    private static final int GROUPS = 5;
    private static final RaftGroupId FIRST = new RaftGroupId(1);

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void everyGroupElectsAndReplicates(long seed) {
        TestCluster cluster = TestCluster.ofThree(seed, GROUPS);
        for (long id = 1; id <= GROUPS; id++) {
            RaftGroupId group = new RaftGroupId(id);
            TestCluster.Broker leader = cluster.awaitLeader(group);
            cluster.propose(leader, group, 1, "a" + id, "b" + id);
            cluster.propose(leader, group, 2, "c" + id);
        }
        cluster.run(300);
        for (TestCluster.Broker broker : cluster.brokers) {
            for (long id = 1; id <= GROUPS; id++) {
                TestListener listener = broker.listener(new RaftGroupId(id));
                assertEquals(List.of("a" + id, "b" + id, "c" + id), listener.texts());
                assertEquals(listener.appliedIndex, listener.durableIndex);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void acknowledgedEntriesSurviveTheRestartOfEveryBroker(long seed) {
        TestCluster cluster = TestCluster.ofThree(seed, GROUPS);
        Map<RaftGroupId, List<String>> acknowledged = new HashMap<>();
        for (int round = 0; round < 3; round++) {
            for (long id = 1; id <= GROUPS; id++) {
                RaftGroupId group = new RaftGroupId(id);
                TestCluster.Broker leader = cluster.awaitLeader(group);
                String text = "round " + round + " of " + id;
                cluster.propose(leader, group, round, text);
                TestListener listener = leader.listener(group);
                cluster.runUntil(
                        "commit of " + text, 3_000, () -> listener.texts().contains(text));
                acknowledged.computeIfAbsent(group, key -> new ArrayList<>()).add(text);
            }
            TestCluster.Broker victim = cluster.brokers.get(round);
            cluster.kill(victim);
            cluster.run(20);
            cluster.boot(victim);
        }
        cluster.runUntil(
                "all replicas catch up",
                10_000,
                () -> cluster.brokers.stream()
                        .allMatch(broker -> acknowledged.entrySet().stream()
                                .allMatch(entry ->
                                        broker.listener(entry.getKey()).texts().equals(entry.getValue()))));
    }

    @Test
    void survivesCrashOfAllBrokers() {
        TestCluster cluster = TestCluster.ofThree(11, 1);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        cluster.propose(leader, FIRST, 1, "kept");
        cluster.runUntil("commit", 1_000, () -> leader.listener(FIRST).texts().contains("kept"));
        cluster.brokers.forEach(cluster::kill);
        cluster.brokers.forEach(cluster::boot);
        cluster.awaitLeader(FIRST);
        cluster.run(300);
        cluster.brokers.forEach(
                broker -> assertEquals(List.of("kept"), broker.listener(FIRST).texts()));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void aKilledLeaderIsReplacedInAFractionOfTheElectionTimeout(long seed) {
        TestCluster cluster = TestCluster.ofThree(seed, GROUPS);
        for (long id = 1; id <= GROUPS; id++) {
            cluster.awaitLeader(new RaftGroupId(id));
        }
        TestCluster.Broker victim = cluster.awaitLeader(FIRST);
        long killedAt = cluster.nowNanos;
        cluster.kill(victim);
        for (long id = 1; id <= GROUPS; id++) {
            assertNotEquals(victim.id, cluster.awaitLeader(new RaftGroupId(id)).id);
        }
        long tookMs = (cluster.nowNanos - killedAt) / TestCluster.MS;
        assertTrue(tookMs < 900, "took " + tookMs + " ms with seed " + seed);
    }

    @Test
    void oneFrameCarriesTheHeartbeatsOfAllGroups() {
        int groups = 40;
        TestCluster cluster = TestCluster.ofThree(5, groups);
        for (long id = 1; id <= groups; id++) {
            cluster.awaitLeader(new RaftGroupId(id));
        }
        cluster.run(500);
        cluster.brokers.forEach(broker -> broker.sent.clear());
        cluster.run(1_000);
        int heartbeats = 0;
        int frames = 0;
        for (TestCluster.Broker broker : cluster.brokers) {
            for (TestCluster.Frame frame : broker.sent) {
                int inFrame = (int) frame.messages().stream()
                        .filter(TestCluster::isHeartbeat)
                        .count();
                heartbeats += inFrame;
                frames += inFrame > 0 ? 1 : 0;
            }
        }
        // Ten rounds per second, two peers per group. Groups use odd or even ticks, giving 20 frames per second on each
        // of 6 links.
        assertTrue(heartbeats >= groups * 2 * 9, heartbeats + " heartbeats");
        assertTrue(frames <= 6 * 21, frames + " frames for " + heartbeats + " heartbeats");
    }

    /** Without a shared limit, the caches of a thousand groups would fill the heap. */
    @Test
    void groupsShareEntryCache() {
        int cacheBytes = 8_000;
        int alone = cachedBytes(1, cacheBytes);
        assertTrue(alone > cacheBytes / 2 && alone <= cacheBytes, alone + " bytes kept by one group");
        int shared = cachedBytes(4, cacheBytes);
        assertTrue(shared > 0 && shared <= cacheBytes / 4, shared + " bytes kept by one of four groups");
    }

    private static int cachedBytes(int groups, int cacheBytes) {
        HostSettings usual = HostSettings.DEFAULT;
        HostSettings settings = new HostSettings(
                usual.loops(),
                usual.tickNanos(),
                usual.maxIterationEvents(),
                usual.mailboxBytes(),
                usual.maxBlockingTasks(),
                usual.deliveryBytes(),
                cacheBytes,
                usual.maxPermits());
        TestCluster cluster = new TestCluster(3, 3, settings, RaftSettings.DEFAULT);
        cluster.createGroups(groups);
        cluster.brokers.forEach(cluster::boot);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        for (int i = 0; i < 200; i++) {
            cluster.propose(leader, FIRST, i, "x".repeat(100));
            cluster.run(5);
        }
        cluster.run(300);
        RaftGroup group = leader.listener(FIRST).group;
        long last = group.status().lastIndex();
        List<Entry> kept = List.of();
        for (long from = last; from > 0; from--) {
            List<Entry> inMemory = group.inMemory(from, last, Integer.MAX_VALUE);
            if (inMemory.isEmpty()) {
                break;
            }
            kept = inMemory;
        }
        return kept.stream().mapToInt(Entry::sizeBytes).sum();
    }

    @Test
    void votesAreSentOnlyWhenDurable() {
        TestCluster cluster = TestCluster.ofThree(6, 1);
        TestCluster.Broker dead = cluster.awaitLeader(FIRST);
        cluster.run(200);
        cluster.kill(dead);
        List<TestCluster.Broker> voters =
                cluster.brokers.stream().filter(broker -> broker != dead).toList();
        voters.forEach(broker -> broker.isDiskStalled = true);
        voters.forEach(broker -> broker.sent.clear());
        cluster.runUntil(
                "a vote waits for the disk",
                3_000,
                () -> voters.stream().anyMatch(broker -> broker.store.waitingWrites() > 0));
        cluster.run(500);
        for (TestCluster.Broker voter : voters) {
            for (TestCluster.Frame frame : voter.sent) {
                assertTrue(frame.messages().stream()
                        .noneMatch(message -> message.message() instanceof RaftMessage.RequestVote
                                || message.message() instanceof RaftMessage.VoteResponse));
            }
        }
        voters.forEach(broker -> broker.isDiskStalled = false);
        cluster.awaitLeader(FIRST);
    }

    @Test
    void deliversOnlyLocallyDurableEntries() {
        TestCluster cluster = TestCluster.ofThree(8, 1);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        TestCluster.Broker slow = cluster.brokers.get(leader.id % 3);
        cluster.run(200);
        long before = slow.listener(FIRST).appliedIndex;
        slow.isDiskStalled = true;
        for (int i = 1; i <= 3; i++) {
            String text = "committed without the slow one " + i;
            cluster.propose(leader, FIRST, i, text);
            cluster.runUntil("commit", 500, () -> leader.listener(FIRST).texts().contains(text));
        }
        cluster.run(200);
        assertTrue(slow.listener(FIRST).group.status().commitIndex() > before, "commit index has advanced");
        assertEquals(before, slow.listener(FIRST).appliedIndex);
        slow.isDiskStalled = false;
        cluster.runUntil("delivery", 500, () -> slow.listener(FIRST).texts().size() == 3);
    }

    @Test
    void acknowledgesOnlyDurableWrites() {
        TestCluster cluster = TestCluster.ofThree(7, 1);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        List<TestCluster.Broker> followers =
                cluster.brokers.stream().filter(broker -> broker != leader).toList();
        cluster.run(200);
        followers.forEach(broker -> broker.isDiskStalled = true);
        followers.forEach(broker -> broker.sent.clear());
        long before = leader.listener(FIRST).appliedIndex;
        cluster.propose(leader, FIRST, 1, "needs a majority of disks");
        cluster.run(300);
        for (TestCluster.Broker follower : followers) {
            assertTrue(follower.store.waitingWrites() > 0, "the append has reached the follower");
            assertTrue(follower.sent.stream()
                    .flatMap(frame -> frame.messages().stream())
                    .noneMatch(message -> message.message() instanceof RaftMessage.AppendAccepted accepted
                            && accepted.durableIndex() > before));
        }
        assertEquals(before, leader.listener(FIRST).appliedIndex);
        followers.forEach(broker -> broker.isDiskStalled = false);
        cluster.runUntil("commit", 500, () -> leader.listener(FIRST).texts().size() == 1);
    }

    @Test
    void pausedLeaderServesNoReadsOnResume() {
        TestCluster cluster = TestCluster.ofThree(9, 1);
        TestCluster.Broker old = cluster.awaitLeader(FIRST);
        RaftGroup group = old.listener(FIRST).group;
        int ticksBefore = old.listener(FIRST).ticks;
        old.isPaused = true;
        TestCluster.Broker next = cluster.awaitLeader(FIRST);
        assertNotEquals(old.id, next.id);
        assertEquals(Role.LEADER, group.status().role(), "unaware of the new leader");
        assertFalse(group.mayServeReads(cluster.nowNanos));

        old.isPaused = false;
        cluster.step();
        int caughtUp = old.listener(FIRST).ticks - ticksBefore;
        assertTrue(caughtUp <= GroupLoop.MAX_CATCH_UP_TICKS, caughtUp + " ticks replayed");
        cluster.runUntil("the old leader follows", 500, () -> group.status().role() == Role.FOLLOWER);
        assertTrue(group.readsUntilNanos().isEmpty());
    }

    @Test
    void leaseExpiresElectionTimeoutAfterLastAckedRound() {
        TestCluster cluster = TestCluster.ofThree(10, 1);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        RaftGroup group = leader.listener(FIRST).group;
        cluster.run(500);
        long until = group.readsUntilNanos().orElseThrow();
        long leftMs = (until - cluster.nowNanos) / TestCluster.MS;
        int timeoutMs = RaftSettings.DEFAULT.electionTicksMin() * 50;
        assertTrue(leftMs > timeoutMs - 300 && leftMs < timeoutMs, leftMs + " ms left");
        cluster.lost = frame -> frame.to() == leader.id;
        cluster.runUntil("last responses arrive", 50, () -> true);
        long cutAt = cluster.nowNanos;
        cluster.runUntil("no more reads", 2_000, () -> !group.mayServeReads(cluster.nowNanos));
        assertTrue(cluster.nowNanos - cutAt < (timeoutMs + 1) * TestCluster.MS);
    }

    @Test
    void aFailedStoreHaltsEveryGroupAndIsReportedOnce() {
        TestCluster cluster = TestCluster.ofThree(12, GROUPS);
        cluster.awaitLeader(FIRST);
        TestCluster.Broker broker = cluster.brokers.getFirst();
        broker.store.fail("the disk is gone");
        cluster.step();
        assertEquals(List.of("the disk is gone"), broker.failures);
        for (TestListener listener : broker.listeners.values()) {
            assertNotNull(listener.haltReason);
            assertEquals(Role.HALTED, listener.group.status().role());
        }
        cluster.propose(broker, FIRST, 77, "too late");
        cluster.step();
        assertEquals(RejectReason.HALTED, broker.listener(FIRST).rejected.get(77L));
    }

    @Test
    void reportsProposalBeforeLeadershipLoss() {
        TestCluster cluster = TestCluster.ofThree(13, 1);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        TestListener listener = leader.listener(FIRST);
        int term = listener.group.status().term();
        listener.calls.clear();
        // Both in one iteration: the core merges their effects.
        cluster.propose(leader, FIRST, 5, "orphan");
        leader.running()
                .onMessages(List.of(new GroupMessage(
                        FIRST,
                        cluster.brokers.get(leader.id % 3).replica,
                        leader.replica,
                        new RaftMessage.AppendEntries(term + 1, 1, 0, 0, 0, List.of()))));
        leader.running().iterate(cluster.nowNanos);
        assertEquals(List.of("proposed 5", "role FOLLOWER " + (term + 1)), listener.calls);
    }

    @Test
    void listenerProposalsGetResultInSameIteration() {
        TestCluster cluster = TestCluster.ofThree(14, 1);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        TestListener listener = leader.listener(FIRST);
        cluster.propose(leader, FIRST, 1, "first");
        listener.onCommitted = () -> {
            listener.onCommitted = () -> {};
            listener.group.propose(2, List.of(new TestEntries.Text("second")));
        };
        cluster.runUntil("both commit", 500, () -> listener.texts().equals(List.of("first", "second")));
        int committedFirst = listener.calls.indexOf("committed " + listener.proposed.get(1L));
        assertEquals("proposed 2", listener.calls.get(committedFirst + 1));
    }

    @Test
    void aListenerThatThrowsHaltsItsGroupOnly() {
        TestCluster cluster = TestCluster.ofThree(15, 2);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        cluster.awaitLeader(new RaftGroupId(2));
        TestListener listener = leader.listener(FIRST);
        listener.onCommitted = () -> {
            throw new IllegalStateException("injected failure");
        };
        cluster.propose(leader, FIRST, 1, "poison");
        cluster.runUntil("the halt", 500, () -> listener.haltReason != null);
        assertEquals(Role.HALTED, listener.group.status().role());
        assertNull(leader.listener(new RaftGroupId(2)).haltReason);
        assertTrue(leader.failures.isEmpty());
        TestCluster.Broker next = cluster.awaitLeader(FIRST);
        assertNotEquals(leader.id, next.id);
    }

    @Test
    void rejectsProposalWhenFactoryThrows() {
        TestCluster cluster = TestCluster.ofThree(16, 1);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        TestListener listener = leader.listener(FIRST);
        cluster.propose(leader, FIRST, 1, "good", "");
        cluster.propose(leader, FIRST, 2, "good");
        cluster.runUntil("commit", 500, () -> listener.texts().equals(List.of("good")));
        assertEquals(RejectReason.HALTED, listener.rejected.get(1L));
        assertNull(listener.haltReason);
    }

    @Test
    void dropsMessagesForUnknownReplicas() {
        TestCluster cluster = TestCluster.ofThree(17, 1);
        TestCluster.Broker broker = cluster.brokers.getFirst();
        cluster.run(100);
        long before = broker.running().droppedMessages();
        var otherIncarnation = new ReplicaId(1, new UUID(99, 99));
        var sender = cluster.brokers.get(1).replica;
        broker.running()
                .onMessages(List.of(
                        new GroupMessage(
                                FIRST, sender, otherIncarnation, new RaftMessage.RequestVote(50, 100, 40, false)),
                        new GroupMessage(
                                new RaftGroupId(999),
                                sender,
                                broker.replica,
                                new RaftMessage.RequestVote(50, 100, 40, false))));
        cluster.step();
        assertEquals(before + 2, broker.running().droppedMessages());
        assertTrue(broker.listener(FIRST).group.status().term() < 50);
    }

    /** Happens when every disk the observer knew was replaced while it was offline. */
    @Test
    void acceptsObserverHelloForOldIncarnation() {
        TestCluster cluster = TestCluster.ofThree(19, 1);
        TestCluster.Broker leader = cluster.awaitLeader(FIRST);
        var former = new ReplicaId(leader.id, new UUID(99, 99));
        var observer = new ReplicaId(7, new UUID(0, 7));
        leader.running()
                .onMessages(List.of(new GroupMessage(FIRST, observer, former, new RaftMessage.ObserverHello(0, 0, 0))));
        cluster.step();
        assertTrue(leader.listener(FIRST).group.peers().stream()
                .anyMatch(peer -> peer.replica().equals(observer)));
    }

    @Test
    void rejectsDuplicateStart() {
        TestCluster cluster = TestCluster.ofThree(18, 1);
        TestCluster.Broker broker = cluster.brokers.getFirst();
        assertSame(broker.listener(FIRST).group, broker.running().group(FIRST));
        assertThrows(
                IllegalStateException.class,
                () -> broker.running()
                        .start(
                                broker.store.log(FIRST),
                                RaftSettings.DEFAULT,
                                new TestEntries(),
                                0,
                                group -> new TestListener(group, 0)));
    }

    @Test
    void sameSeedSameHistory() {
        List<String> histories = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            TestCluster cluster = TestCluster.ofThree(42, GROUPS);
            TestCluster.Broker leader = cluster.awaitLeader(FIRST);
            cluster.propose(leader, FIRST, 1, "x");
            cluster.run(100);
            cluster.kill(leader);
            cluster.awaitLeader(FIRST);
            cluster.boot(leader);
            cluster.run(500);
            histories.add(cluster.trace.toString());
        }
        assertFalse(histories.getFirst().isEmpty());
        assertEquals(histories.getFirst().hashCode(), histories.getLast().hashCode());
    }
}
