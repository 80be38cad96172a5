package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.TestSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests InstallSnapshot end to end, with and without application state. */
class SnapshotInstallerTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    /** 64-byte chunks, so that a snapshot needs several. */
    private static final RaftSettings SMALL = TestSettings.of("append=64 in-flight=256 cache=64");

    private final List<String> texts = new ArrayList<>();

    private static TestCluster cluster(long seed, boolean hasState) {
        return cluster(seed, 3, hasState);
    }

    private static TestCluster cluster(long seed, int brokers, boolean hasState) {
        TestCluster cluster = new TestCluster(seed, brokers, HostSettings.DEFAULT, SMALL);
        cluster.createGroups(1);
        if (hasState) {
            cluster.brokers.forEach(broker -> broker.snapshots.put(GROUP, new TestSnapshots()));
        }
        cluster.brokers.forEach(cluster::boot);
        return cluster;
    }

    private void produce(TestCluster cluster, TestCluster.Broker leader, int count) {
        for (int i = 0; i < count; i++) {
            texts.add("record number " + texts.size());
            cluster.propose(leader, GROUP, texts.size(), texts.getLast());
            cluster.step();
        }
        cluster.runUntil(
                "all commit", 2_000, () -> leader.listener(GROUP).texts().equals(texts));
    }

    private static TestCluster.Broker follower(TestCluster cluster, TestCluster.Broker leader) {
        return cluster.brokers.get(leader.id % 3);
    }

    /** Deletes all stored entries on the running brokers. */
    private static void removeEntries(TestCluster cluster) {
        cluster.run(300);
        for (TestCluster.Broker broker : cluster.brokers) {
            MemoryLogStore.Log log = broker.store.log(GROUP);
            boolean hasEntries = log.storedIndex() > log.recovered().baseId().index();
            if (broker.host != null && hasEntries) {
                if (broker.snapshots.containsKey(GROUP)) {
                    broker.snapshots.get(GROUP).flush();
                }
                broker.store.removeUpTo(GROUP, log.storedIndex());
            }
        }
        cluster.step();
    }

    private TestSnapshots snapshots(TestCluster.Broker broker) {
        TestSnapshots found = broker.snapshots.get(GROUP);
        assertNotNull(found);
        return found;
    }

    @Test
    void laggingFollowerReceivesSnapshotInChunks() {
        TestCluster cluster = cluster(1, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader, 40);
        removeEntries(cluster);
        cluster.boot(lagging);
        cluster.runUntil(
                "the follower has the state",
                5_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertTrue(snapshots(lagging).calls.size() > 5, () -> "several chunks: " + snapshots(lagging).calls);
        assertEquals(
                1,
                lagging.listener(GROUP).calls.stream()
                        .filter(call -> call.startsWith("installed"))
                        .count());
        assertEquals(snapshots(leader).opened, snapshots(leader).closed, "every opened snapshot is closed");
        produce(cluster, leader, 5);
        cluster.runUntil(
                "replication resumes",
                1_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        cluster.kill(lagging);
        cluster.boot(lagging);
        cluster.runUntil(
                "also after a crash",
                1_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
    }

    @Test
    void statelessGroupInstallsOnlyMetadata() {
        TestCluster cluster = cluster(2, false);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader, 10);
        removeEntries(cluster);
        cluster.boot(lagging);
        cluster.runUntil(
                "follower catches up",
                5_000,
                () -> lagging.listener(GROUP).appliedIndex >= leader.listener(GROUP).appliedIndex);
        cluster.propose(leader, GROUP, 99, "after");
        cluster.runUntil(
                "replication resumes",
                1_000,
                () -> lagging.listener(GROUP).texts().equals(List.of("after")));
    }

    /** Crashes after the log reset is durable but before the state is installed. */
    @Test
    void resumesInstallAfterCrash() {
        TestCluster cluster = cluster(3, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader, 10);
        removeEntries(cluster);
        snapshots(lagging).onAllStaged = () -> lagging.isBlockingIoPaused = true;
        cluster.boot(lagging);
        cluster.runUntil(
                "log is reset",
                5_000,
                () -> lagging.store.log(GROUP).recovered().baseId().index() > 0);
        assertFalse(snapshots(lagging).calls.stream().anyMatch(call -> call.startsWith("install")));
        cluster.kill(lagging);
        lagging.isBlockingIoPaused = false;
        cluster.boot(lagging);
        assertEquals(List.of(), lagging.listener(GROUP).texts());
        cluster.runUntil(
                "snapshot is installed",
                1_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertTrue(snapshots(lagging).calls.getLast().startsWith("install"));
    }

    /** The first staged snapshot is still needed while its log reset is in flight. */
    @Test
    void secondSnapshotWaitsForFirstInstall() {
        TestCluster cluster = cluster(9, 5, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = cluster.brokers.get(leader.id % 5);
        cluster.kill(lagging);
        produce(cluster, leader, 10);
        removeEntries(cluster);
        snapshots(lagging).onAllStaged = () -> lagging.isDiskStalled = true;
        cluster.boot(lagging);
        cluster.runUntil("first snapshot is staged", 5_000, () -> lagging.isDiskStalled);
        snapshots(lagging).onAllStaged = () -> {};
        int calls = snapshots(lagging).calls.size();
        cluster.kill(leader);
        produce(cluster, cluster.awaitLeader(GROUP), 10);
        removeEntries(cluster);
        cluster.run(2_000);
        assertEquals(calls, snapshots(lagging).calls.size(), () -> "" + snapshots(lagging).calls);
        lagging.isDiskStalled = false;
        cluster.runUntil(
                "second snapshot is installed",
                5_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertNull(lagging.listener(GROUP).haltReason);
    }

    @Test
    void retriesFailedSnapshotOpen() {
        TestCluster cluster = cluster(4, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader, 10);
        removeEntries(cluster);
        snapshots(leader).failingOpens = 3;
        cluster.boot(lagging);
        cluster.runUntil(
                "the follower has the state",
                5_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertEquals(0, snapshots(leader).failingOpens);
    }

    @Test
    void fullDiskDelaysStagingAndInstalling() {
        TestCluster cluster = cluster(6, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader, 10);
        removeEntries(cluster);
        TestSnapshots snapshots = snapshots(lagging);
        snapshots.isDiskFull = true;
        snapshots.onAllStaged = () -> snapshots.isDiskFull = true;
        cluster.boot(lagging);
        for (String step : List.of("staging", "installing")) {
            snapshots.rejectedCalls = 0;
            cluster.runUntil(step + " fails", 5_000, () -> snapshots.rejectedCalls == 1);
            cluster.run(3_500);
            assertTrue(
                    snapshots.rejectedCalls >= 3 && snapshots.rejectedCalls <= 5, snapshots.rejectedCalls + " calls");
            snapshots.isDiskFull = false;
        }
        cluster.runUntil(
                "the follower has the state",
                5_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertNull(lagging.listener(GROUP).haltReason);
    }

    @Test
    void stagingFailureHaltsReplica() {
        TestCluster cluster = cluster(5, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader, 10);
        removeEntries(cluster);
        snapshots(lagging).failsStaging = true;
        cluster.boot(lagging);
        cluster.runUntil("the halt", 5_000, () -> lagging.listener(GROUP).haltReason != null);
        assertTrue(lagging.failures.isEmpty(), "other groups keep running");
    }

    @Test
    void listenerWithoutSnapshotSupportHalts() {
        TestCluster cluster = cluster(7, false);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader, 10);
        removeEntries(cluster);
        cluster.boot(lagging);
        lagging.listener(GROUP).rejectsSnapshots = true;
        cluster.runUntil("the halt", 5_000, () -> lagging.listener(GROUP).haltReason != null);
        String reason = lagging.listener(GROUP).haltReason;
        assertNotNull(reason);
        assertTrue(reason.contains("does not support snapshots"), reason);
    }

    /** Reads of deleted entries do not count toward the failure limit. */
    @Test
    void readsRacingWithRetentionDoNotHalt() {
        TestCluster cluster = cluster(8, 7, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        List<TestCluster.Broker> lagging = cluster.brokers.stream()
                .filter(broker -> broker != leader)
                .limit(3)
                .toList();
        lagging.forEach(cluster::kill);
        produce(cluster, leader, 20);
        leader.isBlockingIoPaused = true;
        lagging.forEach(cluster::boot);
        cluster.runUntil("entries are read for all of them", 2_000, () -> leader.blockingIo.size() >= 3);
        removeEntries(cluster);
        leader.isBlockingIoPaused = false;
        cluster.runUntil(
                "followers catch up",
                5_000,
                () -> lagging.stream()
                        .allMatch(broker -> broker.listener(GROUP).texts().equals(texts)));
        assertNull(leader.listener(GROUP).haltReason);
    }

    /** The pinned index lets retention keep the entries that follow an in-flight snapshot. */
    @Test
    void pinsEntriesForRecoveringPeer() {
        TestCluster cluster = cluster(6, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        assertEquals(Long.MAX_VALUE, leader.listener(GROUP).group.pinnedIndex());
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader, 10);
        removeEntries(cluster);
        cluster.boot(lagging);
        cluster.runUntil(
                "log is pinned", 5_000, () -> leader.listener(GROUP).group.pinnedIndex() < Long.MAX_VALUE);
        cluster.runUntil(
                "pin is released", 5_000, () -> leader.listener(GROUP).group.pinnedIndex() == Long.MAX_VALUE);
        assertEquals(texts, lagging.listener(GROUP).texts());
    }

    /** Returns a broker that is down, and whose entries the others have deleted. */
    private TestCluster.Broker leaveBehind(TestCluster cluster, TestCluster.Broker leader) {
        TestCluster.Broker lagging = follower(cluster, leader);
        cluster.kill(lagging);
        produce(cluster, leader, 20);
        removeEntries(cluster);
        return lagging;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noStepOfAnInstallWaitsForATick(boolean hasState) {
        TestCluster cluster = cluster(1, hasState);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = leaveBehind(cluster, leader);
        cluster.boot(lagging);
        cluster.runUntil("the transfer starts", 1_000, () -> cluster.trace.indexOf("InstallSnapshot") >= 0);
        cluster.runUntil("it ends", 15, () -> lagging.listener(GROUP).appliedIndex == 21);
    }

    @ParameterizedTest
    @ValueSource(strings = {"read", "stage", "install"})
    void stopAwaitsTheSnapshotTaskThatRuns(String task) {
        TestCluster cluster = cluster(1, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = leaveBehind(cluster, leader);
        TestCluster.Broker busy = task.equals("read") ? leader : lagging;
        busy.isBlockingIoPaused = !task.equals("install");
        snapshots(lagging).onAllStaged = () -> busy.isBlockingIoPaused = true;
        cluster.boot(lagging);
        cluster.runUntil("the task starts", 1_000, () -> !busy.blockingIo.isEmpty());
        assertEquals(OptionalLong.empty(), busy.listener(GROUP).group.leaderCommitIndex(cluster.nowNanos));

        AtomicBoolean isStopped = new AtomicBoolean();
        busy.running().stop(GROUP, () -> isStopped.set(true));
        cluster.run(10);
        assertFalse(isStopped.get());
        assertEquals(0, snapshots(busy).closed, "a reader is not closed during a read");
        busy.isBlockingIoPaused = false;
        cluster.step();
        assertTrue(isStopped.get());
        assertEquals(snapshots(busy).opened, snapshots(busy).closed);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void openSnapshotIsClosedWhenItsLeaderStopsOrResigns(boolean stops) {
        TestCluster cluster = cluster(1, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = leaveBehind(cluster, leader);
        lagging.isBlockingIoPaused = true;
        cluster.boot(lagging);
        cluster.run(500);
        assertEquals(List.of(1, 0), List.of(snapshots(leader).opened, snapshots(leader).closed));

        if (stops) {
            leader.running().stop(GROUP, () -> {});
        }
        cluster.lost = _ -> true;
        cluster.run(1_200);
        assertEquals(1, snapshots(leader).closed);
    }

    @Test
    void transferThatStartsOverClosesItsFirstSnapshot() {
        TestCluster cluster = cluster(1, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = leaveBehind(cluster, leader);
        cluster.boot(lagging);
        cluster.runUntil(
                "a chunk is staged", 1_000, () -> !snapshots(lagging).calls.isEmpty());
        cluster.run(1);
        cluster.kill(lagging);
        cluster.boot(lagging);
        cluster.runUntil(
                "the follower has the state",
                5_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertEquals(List.of(2, 2), List.of(snapshots(leader).opened, snapshots(leader).closed));
    }

    @Test
    void logIsKeptUntilTheFilesOfTheSnapshotAreDurable() {
        TestCluster cluster = cluster(1, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = leaveBehind(cluster, leader);
        List<Runnable> fetches = new ArrayList<>();
        snapshots(lagging).fetches = fetches;
        cluster.boot(lagging);
        cluster.run(500);
        assertEquals(0, lagging.store.log(GROUP).recovered().baseId().index());

        fetches.getFirst().run();
        cluster.runUntil(
                "the follower has the state",
                10,
                () -> lagging.listener(GROUP).texts().equals(texts));
    }

    @Test
    void snapshotIncludesTheEntriesAppliedSinceTheLogStart() {
        TestCluster cluster = cluster(1, true);
        TestCluster.Broker leader = cluster.awaitLeader(GROUP);
        TestCluster.Broker lagging = leaveBehind(cluster, leader);
        produce(cluster, leader, 3);
        cluster.boot(lagging);
        cluster.runUntil(
                "the follower has the state",
                1_000,
                () -> lagging.listener(GROUP).texts().equals(texts));
        assertEquals(24, lagging.store.log(GROUP).recovered().baseId().index());
    }
}
