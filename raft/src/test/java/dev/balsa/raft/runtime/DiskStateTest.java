package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.message.RaftMessage;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests replicas with full or corrupt disks. */
class DiskStateTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final DiskState FULL = new DiskState(DiskState.Capacity.FULL, false, false);
    private static final DiskState RESERVE = new DiskState(DiskState.Capacity.RESERVE, false, false);
    private static final DiskState CONGESTED = new DiskState(DiskState.Capacity.CONGESTED, false, false);
    private static final DiskState CORRUPT = new DiskState(DiskState.Capacity.AVAILABLE, true, false);

    private final TestCluster cluster = TestCluster.ofThree(5, 1);
    private TestCluster.Broker leader = cluster.awaitLeader(GROUP);

    private static void setDiskState(TestCluster.Broker broker, DiskState disk) {
        broker.store.log(GROUP).setDiskState(disk);
    }

    private TestCluster.Broker follower(int position) {
        return cluster.brokers.stream()
                .filter(broker -> broker != leader)
                .skip(position)
                .findFirst()
                .orElseThrow();
    }

    private void commit(long token, String text) {
        cluster.propose(leader, GROUP, token, text);
        TestListener listener = leader.listener(GROUP);
        cluster.runUntil("commit of " + text, 2_000, () -> listener.texts().contains(text));
    }

    private long dataSentTo(TestCluster.Broker broker) {
        return cluster.brokers.stream()
                .flatMap(from -> from.sent.stream())
                .filter(frame -> frame.to() == broker.id)
                .flatMap(frame -> frame.messages().stream())
                .filter(message -> message.message() instanceof RaftMessage.AppendEntries append
                        && append.entries().stream().anyMatch(entry -> entry.kind() == EntryKind.DATA))
                .count();
    }

    @Test
    void shareEntriesUseOnlyTheirPartOfTheReserve() {
        cluster.brokers.forEach(
                broker -> setDiskState(broker, new DiskState(DiskState.Capacity.RESERVE, false, false, true)));
        setDiskState(follower(0), RESERVE);
        cluster.run(500);
        commit(1, TestEntries.PROGRESS + 1);
        cluster.run(500);
        assertFalse(follower(0).listener(GROUP).texts().contains(TestEntries.PROGRESS + 1));

        setDiskState(follower(1), RESERVE);
        cluster.run(500);
        cluster.propose(leader, GROUP, 2, TestEntries.PROGRESS + 2);
        cluster.propose(leader, GROUP, 3, TestEntries.ROLL);
        cluster.run(500);
        assertFalse(leader.listener(GROUP).texts().contains(TestEntries.PROGRESS + 2));
    }

    /** The replica may then become leader and replicate the repaired entries. */
    @Test
    void reloadsTermsAfterRepair() {
        TestCluster.Broker repaired = follower(0);
        MemoryLogStore.Log log = repaired.store.log(GROUP);
        assertEquals(1, log.termLookups(), "at the start: it may have been repaired just before");
        setDiskState(repaired, FULL);
        cluster.run(200);
        setDiskState(repaired, CORRUPT);
        cluster.run(200);
        assertEquals(1, log.termLookups());
        setDiskState(repaired, DiskState.HEALTHY);
        cluster.run(200);
        assertEquals(2, log.termLookups());
    }

    @Test
    void fullFollowerIsSentNoDataUntilSpaceIsFreed() {
        TestCluster.Broker full = follower(0);
        commit(1, "before");
        cluster.run(200);
        setDiskState(full, FULL);
        cluster.run(200);
        for (int i = 2; i <= 40; i++) {
            commit(i, "text " + i);
        }
        long sent = dataSentTo(full);
        cluster.run(5_000);
        assertEquals(sent, dataSentTo(full), "no retransmissions");
        assertEquals(1, full.listener(GROUP).texts().size());
        assertEquals(leader, cluster.leader(GROUP), "leader is unchanged");
        setDiskState(full, DiskState.HEALTHY);
        cluster.runUntil(
                "follower catches up", 1_000, () -> full.listener(GROUP).texts().size() == 40);
    }

    @Test
    void entriesDroppedByFullFollowerAreResent() {
        TestCluster.Broker full = follower(0);
        setDiskState(full, FULL);
        cluster.lost = frame -> frame.from() == full.id
                && frame.messages().stream().anyMatch(m -> m.message() instanceof RaftMessage.HeartbeatResponse);
        cluster.run(60);
        cluster.propose(leader, GROUP, 1, "one");
        cluster.propose(leader, GROUP, 2, "two");
        TestListener listener = leader.listener(GROUP);
        cluster.runUntil("commit", 2_000, () -> listener.texts().size() == 2);
        cluster.run(1_000);
        assertEquals(0, full.listener(GROUP).texts().size());
        assertTrue(dataSentTo(full) > 0, "leader was unaware of the full disk");
        cluster.lost = frame -> false;
        assertTrue(full.failures.isEmpty());
        setDiskState(full, DiskState.HEALTHY);
        cluster.runUntil(
                "follower catches up", 1_000, () -> full.listener(GROUP).texts().size() == 2);
    }

    @ParameterizedTest
    @CsvSource({"2, 700000", "1, 8388608", "1, 9000000"})
    void controlEntryCommitsBehindDataThatTheFullFollowersHaveDropped(int entries, int entryBytes) {
        setDiskState(follower(0), RESERVE);
        cluster.run(200);
        commit(1, "committed");
        // The leader accepts more than one request can hold before it learns of the second full disk.
        setDiskState(follower(1), RESERVE);
        cluster.lost = frame -> frame.from() == follower(1).id;
        cluster.run(200);
        cluster.propose(
                leader,
                GROUP,
                2,
                Collections.nCopies(entries, "a".repeat(entryBytes)).toArray(String[]::new));
        cluster.run(100);
        cluster.lost = frame -> false;
        cluster.run(2_000);
        RaftGroup group = leader.listener(GROUP).group;
        assertEquals(entries, group.status().lastIndex() - group.status().commitIndex(), "data alone takes no reserve");

        cluster.propose(leader, GROUP, 3, TestEntries.ROLL);
        cluster.runUntil(
                "commit",
                1_000,
                () -> group.status().commitIndex() == group.status().lastIndex());
        cluster.propose(leader, GROUP, 4, "more");
        cluster.run(1_000);
        assertEquals(RejectReason.DISK_FULL, leader.listener(GROUP).rejected.get(4L));
        assertEquals(0, dataSentTo(follower(0)), "a follower that the majority does not need keeps its reserve");
    }

    @Test
    void fullLeaderTransfersToHealthyVoter() {
        TestCluster.Broker before = leader;
        TestCluster.Broker full = follower(0);
        TestCluster.Broker healthy = follower(1);
        setDiskState(full, FULL);
        cluster.run(200);
        setDiskState(before, FULL);
        cluster.runUntil("healthy voter becomes leader", 1_000, () -> cluster.leader(GROUP) == healthy);
        assertEquals(Role.FOLLOWER, before.listener(GROUP).group.status().role());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void rejectsDataWhileMajorityIsFull(boolean leaderIsFull) {
        if (leaderIsFull) {
            cluster.brokers.forEach(broker -> setDiskState(broker, FULL));
        } else {
            setDiskState(follower(0), FULL);
            setDiskState(follower(1), FULL);
        }
        cluster.run(500);
        assertEquals(leader, cluster.leader(GROUP), "no other voter is eligible, so the leader keeps serving reads");
        cluster.propose(leader, GROUP, 7, "while full");
        cluster.run(100);
        assertEquals(RejectReason.DISK_FULL, leader.listener(GROUP).rejected.get(7L));
        assertTrue(leader.listener(GROUP).group.mayServeReads(cluster.nowNanos));
        cluster.brokers.forEach(broker -> setDiskState(broker, DiskState.HEALTHY));
        cluster.run(300);
        leader = cluster.awaitLeader(GROUP);
        commit(8, "after freeing space");
    }

    @Test
    void congestedLeaderRejectsDataButStaysLeader() {
        setDiskState(leader, CONGESTED);
        cluster.run(100);
        cluster.propose(leader, GROUP, 7, "later");
        cluster.run(3_000);
        assertEquals(RejectReason.OVERLOADED, leader.listener(GROUP).rejected.get(7L));
        assertEquals(leader, cluster.leader(GROUP));
        setDiskState(leader, DiskState.HEALTHY);
        cluster.run(100);
        commit(8, "now");
    }

    @Test
    void leaderNominatesSuccessorOnDiskFailure() {
        commit(1, "before");
        cluster.run(100);
        long failedAt = cluster.nowNanos;
        leader.store.fail("input/output error");
        cluster.runUntil("new leader", 1_000, () -> {
            TestCluster.Broker now = cluster.leader(GROUP);
            return now != null && now != leader;
        });
        assertTrue((cluster.nowNanos - failedAt) / TestCluster.MS < 100, "without a timeout");
        assertEquals("input/output error", leader.failures.getFirst());
    }

    @Test
    void corruptReplicaVotesButDoesNotLead() {
        commit(1, "before");
        cluster.run(200);
        TestCluster.Broker corrupt = follower(0);
        setDiskState(corrupt, CORRUPT);
        cluster.run(200);
        commit(2, "replicated normally");
        cluster.run(100);
        assertEquals(2, corrupt.listener(GROUP).texts().size());
        for (int round = 0; round < 4; round++) {
            TestCluster.Broker killed = cluster.awaitLeader(GROUP);
            assertNotEquals(corrupt, killed);
            cluster.kill(killed);
            TestCluster.Broker next = cluster.awaitLeader(GROUP);
            assertNotEquals(corrupt, next);
            cluster.boot(killed);
            cluster.run(500);
        }
    }

    @Test
    void corruptLeaderTransfersLeadership() {
        commit(1, "before");
        TestCluster.Broker corrupt = leader;
        setDiskState(corrupt, new DiskState(DiskState.Capacity.AVAILABLE, true, false));
        cluster.runUntil("new leader", 1_000, () -> {
            TestCluster.Broker now = cluster.leader(GROUP);
            return now != null && now != corrupt;
        });
        assertFalse(corrupt.listener(GROUP).group.status().role() == Role.LEADER);
    }

    @Test
    void leaderStaysWhileLargeEntriesExplainItsSlowWrites() {
        leader.store.log(GROUP).isBusy = true;
        leader.isDiskStalled = true;
        cluster.propose(leader, GROUP, 1, "behind a large entry");
        cluster.run(8_000);
        assertEquals(leader, cluster.leader(GROUP));
        leader.store.log(GROUP).isBusy = false;
        cluster.runUntil("the leader steps down", 3_500, () -> cluster.leader(GROUP) != leader);
    }
}
