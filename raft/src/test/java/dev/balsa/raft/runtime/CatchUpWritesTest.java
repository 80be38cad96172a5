package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.TestSettings;
import org.junit.jupiter.api.Test;

/** A restarted voter has received committed entries, and its store has not finished copying them. */
class CatchUpWritesTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final int RECORDS = 50;

    private final TestCluster cluster =
            new TestCluster(1, 3, HostSettings.DEFAULT, TestSettings.of("append=256 in-flight=1024 cache=256"));
    private final TestCluster.Broker leader;
    private final TestCluster.Broker lagging;
    private final MemoryLogStore.Log log;

    CatchUpWritesTest() {
        cluster.createGroups(1);
        cluster.brokers.forEach(cluster::boot);
        leader = cluster.awaitLeader(GROUP);
        cluster.run(100);
        lagging = cluster.brokers.get(leader.id % 3);
        cluster.kill(lagging);
        for (int i = 0; i < RECORDS; i++) {
            cluster.propose(leader, GROUP, i, i + "x".repeat(100));
            cluster.run(10);
        }
        log = lagging.store.log(GROUP);
        log.acceptsCopies = true;
        cluster.boot(lagging);
        cluster.run(500);
        assertFalse(log.copies.isEmpty());
    }

    private boolean hasCaughtUp() {
        return lagging.listener(GROUP).texts().size() == RECORDS;
    }

    private void finishCopies() {
        cluster.runUntil("the voter catches up", 5_000, () -> {
            lagging.store.finishCopies(GROUP);
            return hasCaughtUp();
        });
    }

    @Test
    void acknowledgesAndAppliesOnlyFinishedCopies() {
        assertTrue(leader.listener(GROUP).group.peers().stream()
                .anyMatch(peer -> peer.matchIndex() == log.durable().size()));
        assertEquals(0, lagging.listener(GROUP).texts().size());
        finishCopies();
        assertEquals(leader.listener(GROUP).texts(), lagging.listener(GROUP).texts());
    }

    @Test
    void neverCopiesUncommittedEntries() {
        finishCopies();
        cluster.propose(leader, GROUP, RECORDS, "new");
        cluster.run(500);
        assertEquals("new", lagging.listener(GROUP).texts().getLast());
    }

    @Test
    void voteDoesNotWaitForCopies() {
        long copiedIndex = log.copies.getLast().index();
        cluster.kill(leader);
        TestCluster.Broker successor = cluster.brokers.get(lagging.id % 3);
        cluster.runUntil(
                "the election",
                10_000,
                () -> !successor.listener(GROUP).group.peers().isEmpty());
        assertTrue(log.durable().size() >= copiedIndex);
        finishCopies();
    }

    @Test
    void failedCopiesGoToTheJournal() {
        log.acceptsCopies = false;
        lagging.store.failCopies(GROUP);
        cluster.runUntil("the voter catches up", 5_000, this::hasCaughtUp);
    }

    @Test
    void storeLearnsHowManyBytesTheVoterLacks() {
        assertEquals(RECORDS * 101.0, (double) log.copyLagBytes.getLast(), 101);
        assertFalse(log.copiesMayYield.contains(true), "only the target of a move yields");
    }

    @Test
    void stopMovesUnfinishedCopiesToTheJournal() {
        long copiedIndex = log.copies.getLast().index();
        lagging.running().stop(GROUP, () -> {});
        cluster.run(10);
        assertEquals(copiedIndex, log.durable().size());
    }
}
