package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.TestSettings;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests segment reads for lagging peers and for listeners that replay the log. */
class GroupReadsTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final int ENTRIES = 300;

    /** Small requests and a small cache, so that a slight lag forces segment reads. */
    private static final RaftSettings SMALL = TestSettings.of("append=256 in-flight=1024 cache=256");

    private static TestCluster cluster(long seed) {
        HostSettings small = new HostSettings(
                /* loops= */ 1,
                /* tickNanos= */ 50 * TestCluster.MS,
                /* maxIterationEvents= */ 512,
                /* mailboxBytes= */ 1 << 20,
                /* maxBlockingTasks= */ 4,
                /* deliveryBytes= */ 512,
                /* cacheBytes= */ 1 << 20,
                /* maxPermits= */ 128);
        TestCluster cluster = new TestCluster(seed, 3, small, SMALL);
        cluster.createGroups(1);
        cluster.brokers.forEach(cluster::boot);
        return cluster;
    }

    private static List<String> produce(TestCluster cluster, TestCluster.Broker leader) {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < ENTRIES; i++) {
            texts.add("record number " + i);
            cluster.propose(leader, GROUP, i, texts.getLast());
            if (i % 50 == 0) {
                cluster.step();
            }
        }
        cluster.runUntil(
                "all commit", 2_000, () -> leader.listener(GROUP).texts().equals(texts));
        return texts;
    }

    private static TestCluster.Broker follower(TestCluster cluster, TestCluster.Broker leader) {
        return cluster.brokers.get(leader.id % 3);
    }

    @Test
    void laggingPeerIsServedFromSegments() {
        TestCluster cluster = cluster(1);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        List<String> texts = produce(cluster, leader);
        int readsBefore = leader.store.log(GROUP).reads();
        cluster.boot(lagging);
        cluster.runUntil(
                "the peer catches up",
                5_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertTrue(leader.store.log(GROUP).reads() > readsBefore, "it was read from segments");
    }

    /** Entries already committed by the others become durable and stored between two iterations. */
    @Test
    void theReplicaThatSyncsLastDeliversFromMemory() {
        TestCluster cluster = cluster(11);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        cluster.run(200);
        leader.isDiskStalled = true;
        List<String> texts = Collections.nCopies(10, "x".repeat(100));
        cluster.propose(leader, GROUP, 1, texts.toArray(String[]::new));
        TestListener other = follower(cluster, leader).listener(GROUP);
        cluster.runUntil("the others commit", 500, () -> other.texts().equals(texts));
        leader.isDiskStalled = false;
        cluster.runUntil("delivery", 100, () -> leader.listener(GROUP).texts().equals(texts));
        assertEquals(0, leader.store.log(GROUP).reads());
    }

    @Test
    void transientReadFailuresOnlyDelayPeer() {
        TestCluster cluster = cluster(2);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        List<String> texts = produce(cluster, leader);
        leader.store.log(GROUP).failReads(2);
        cluster.boot(lagging);
        cluster.runUntil(
                "the peer catches up",
                5_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertNull(leader.listener(GROUP).haltReason);
    }

    @Test
    void persistentReadFailuresHaltReplica() {
        TestCluster cluster = cluster(3);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        List<String> texts = produce(cluster, leader);
        leader.store.log(GROUP).failReads(Integer.MAX_VALUE);
        cluster.boot(lagging);
        cluster.runUntil("the halt", 5_000, () -> leader.listener(GROUP).haltReason != null);
        assertTrue(leader.failures.isEmpty(), "other groups keep running");
        cluster.awaitLeader(GROUP);
        cluster.runUntil(
                "another replica serves the peer",
                5_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
    }

    @Test
    void deletionThatIsNotReportedYetDoesNotHaltTheLeader() {
        TestCluster cluster = cluster(3);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader);
        MemoryLogStore.Log log = leader.store.log(GROUP);
        log.removeUpTo(ENTRIES / 2, new byte[0]);
        long readsBefore = log.reads();

        cluster.boot(lagging);
        cluster.runUntil("repeated reads", 5_000, () -> log.reads() > readsBefore + 5);
        assertNull(leader.listener(GROUP).haltReason);
    }

    @Test
    void readFailuresDuringRepairDoNotHaltTheLeader() {
        TestCluster cluster = cluster(3);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        List<String> texts = produce(cluster, leader);
        // With corruption on every disk, the leader cannot transfer leadership.
        DiskState corrupt = new DiskState(DiskState.Capacity.AVAILABLE, true, false);
        cluster.brokers.forEach(broker -> broker.store.log(GROUP).setDiskState(corrupt));
        leader.store.log(GROUP).failReads(5);
        cluster.boot(lagging);
        cluster.runUntil(
                "the follower catches up",
                5_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertNull(leader.listener(GROUP).haltReason);
    }

    @Test
    void replaysSegmentsToListenerOnceInOrder() {
        TestCluster cluster = cluster(4);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        List<String> texts = produce(cluster, leader);
        cluster.brokers.forEach(cluster::kill);
        cluster.brokers.forEach(cluster::boot);
        cluster.awaitLeader(GROUP);
        cluster.runUntil(
                "delivery",
                3_000,
                () -> cluster.brokers.stream()
                        .allMatch(broker -> broker.listener(GROUP).texts().equals(texts)));
        cluster.brokers.forEach(broker -> assertTrue(broker.store.log(GROUP).reads() > 1));
    }

    @Test
    void entriesThatCannotBeDeliveredHaltTheReplica() {
        TestCluster cluster = cluster(5);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        produce(cluster, leader);
        cluster.kill(leader);
        leader.store.log(GROUP).failReads(Integer.MAX_VALUE);
        cluster.boot(leader);
        cluster.runUntil("the halt", 1_000, () -> leader.listener(GROUP).haltReason != null);
        assertEquals(List.of(), leader.listener(GROUP).committed);
    }

    @Test
    void inMemoryRespectsByteLimit() {
        TestCluster cluster = cluster(6);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        cluster.propose(leader, GROUP, 1, "aaaa", "bbbb", "cccc");
        cluster.run(100);
        RaftGroup group = leader.listener(GROUP).group;
        long first = leader.listener(GROUP).proposed.getOrDefault(1L, 0L);
        assertEquals(2, group.inMemory(first, Long.MAX_VALUE, 8).size());
        assertEquals(1, group.inMemory(first, Long.MAX_VALUE, 1).size(), "one always fits");
        assertEquals(1, group.inMemory(first, first, 100).size());
        assertEquals(List.of(), group.inMemory(first + 3, Long.MAX_VALUE, 100));
        List<Entry> all = group.inMemory(first, Long.MAX_VALUE, 100);
        assertEquals(
                List.of("aaaa", "bbbb", "cccc"),
                all.stream().map(TestEntries::text).toList());
    }

    @Test
    void stopWaitsForWritesAndReads() {
        TestCluster cluster = cluster(7);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        cluster.run(200);
        leader.isDiskStalled = true;
        cluster.propose(leader, GROUP, 1, "not yet durable");
        cluster.run(2);
        List<String> stopped = new ArrayList<>();
        leader.running().stop(GROUP, () -> stopped.add("stopped"));
        int callsBefore = leader.listener(GROUP).calls.size();
        cluster.run(200);
        assertEquals(List.of(), stopped);
        leader.isDiskStalled = false;
        cluster.run(2);
        assertEquals(List.of("stopped"), stopped);
        cluster.run(500);
        assertEquals(callsBefore, leader.listener(GROUP).calls.size(), "nothing is called after the stop");
        assertNull(leader.running().group(GROUP));
        leader.running().stop(GROUP, () -> stopped.add("again"));
        assertEquals(List.of("stopped", "again"), stopped);
    }

    @Test
    void aStoppedGroupDoesNotWaitForAFailedStore() {
        TestCluster cluster = cluster(8);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        leader.isDiskStalled = true;
        cluster.propose(leader, GROUP, 1, "never durable");
        cluster.run(2);
        List<String> stopped = new ArrayList<>();
        leader.running().stop(GROUP, () -> stopped.add("stopped"));
        cluster.step();
        leader.store.fail("gone");
        cluster.step();
        assertEquals(List.of("stopped"), stopped);
    }

    @Test
    void offeredWorkIsBoundedInBytes() {
        TestCluster cluster = cluster(9);
        cluster.step();
        TestCluster.Broker broker = cluster.brokers.getFirst();
        RaftGroup group = broker.listener(GROUP).group;
        List<Integer> ran = new ArrayList<>();
        int half = (1 << 20) / 2;
        assertTrue(group.offer(half, () -> ran.add(1)));
        assertTrue(group.offer(half, () -> ran.add(2)));
        assertFalse(group.offer(1, () -> ran.add(3)));
        cluster.step();
        assertEquals(List.of(1, 2), ran);
        assertTrue(group.offer(half, () -> ran.add(4)), "completed tasks free capacity");
    }

    @Test
    void reportsHaltReason() {
        TestCluster cluster = cluster(10);
        cluster.step();
        TestCluster.Broker broker = cluster.brokers.getFirst();
        RaftGroup group = broker.listener(GROUP).group;
        group.execute(() -> {
            throw new IllegalStateException("injected task failure");
        });
        cluster.step();
        String reason = broker.listener(GROUP).haltReason;
        assertNotNull(reason);
        assertTrue(reason.contains("injected task failure"), reason);
    }
}
