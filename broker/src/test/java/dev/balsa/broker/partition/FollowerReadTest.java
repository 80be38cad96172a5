package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.fetch.CommitWaiter;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadPreference;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.ResultCaptor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.PeerStatus.MemberType;
import dev.balsa.raft.log.Entry;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests reads from a follower. The leader's log has a plain record, an aborted one, and another plain one. */
class FollowerReadTest {
    private static final int OPEN_INDEX = 3;

    private final ReplicaFixture leader = new ReplicaFixture();
    private ReplicaFixture follower = new ReplicaFixture();

    @BeforeEach
    void replicate() {
        leader.group.leadReady(1);
        leader.produce(Batches.plain("a"), Acks.NONE);
        leader.produce(Batches.transactional(7, 0, 0), Acks.NONE);
        var _ = leader.mark(7, 0, false);
        leader.produce(Batches.plain("c"), Acks.NONE);
        leader.group.commitAll();
        follower.group.follow(1, 2);
        follower.group.receive(leader.group.entries());
        follower.group.commitTo(OPEN_INDEX);
    }

    @Test
    void servesOnlyCommittedTransactions() {
        assertEquals(1, found(0).nextOffset());
        follower.group.commitAll();
        assertEquals(3, found(0).nextOffset());
        assertEquals(2, found(0).batches().size());
    }

    @Test
    void leavesLeaderReadsAndRangeErrorsToTheLeader() {
        assertEquals(
                ErrorReason.NOT_LEADER,
                follower.read(0).get(ReadOutcome.Failed.class).failure().reason());
        assertRejected(4);
        assertRejected(-1);
    }

    @Test
    void commitWakesAWaiter() {
        CompletableFuture<Void> woken = park();
        follower.group.commitAll();
        assertTrue(woken.isDone());
    }

    @Test
    void newTermWakesAWaiter() {
        CompletableFuture<Void> woken = park();
        follower.group.follow(2, 3);
        assertTrue(woken.isDone());
    }

    @Test
    void unfitFollowerWakesAWaiter() {
        CompletableFuture<Void> woken = park();
        follower.group.mayServeReads(false);
        tickAfter(1);
        assertTrue(woken.isDone());
        assertRejected(0);
    }

    @Test
    void laggingFollowerServesNothingUntilItCatchesUp() {
        CompletableFuture<Void> woken = park();
        follower.group.commitUndelivered(OPEN_INDEX + 1);
        tickAfter(5_000);
        assertFalse(woken.isDone());
        tickAfter(1_000);
        assertTrue(woken.isDone());
        assertRejected(0);
        follower.group.commitAll();
        assertEquals(3, found(0).nextOffset());
    }

    @Test
    void readersAreReportedWhileTheyWaitAndThenExpire() {
        assertFalse(follower.group.hasReaders());
        var _ = park();
        tickAfter(20_000);
        assertTrue(follower.group.hasReaders() && follower.group.log().servesReaders());
        follower.group.commitAll();
        tickAfter(20_000);
        assertFalse(follower.group.hasReaders() || follower.group.log().servesReaders());
    }

    @Test
    void readersExpireWhileTheFollowerSleeps() {
        assertEquals(1, found(0).nextOffset());
        for (int i = 0; i < 6; i++) {
            follower.clock.advanceMs(2_000);
            follower.group.tickIfDue(follower.clock);
        }
        assertFalse(follower.group.hasReaders());
        assertEquals(Long.MAX_VALUE, follower.group.nextTick(follower.clock).delayNanos());
    }

    @Test
    void waiterCountsAsAWaitingClientUntilItIsWoken() {
        var _ = park();
        assertTrue(follower.replica.listener().hasWaitingClients());
        follower.group.commitAll();
        assertFalse(follower.replica.listener().hasWaitingClients());
    }

    @Test
    void servesNothingWhileItsSegmentsAreAheadOfItsTransactions() {
        restart(new MemoryPartitionStates(), leader.group.entries());
        follower.group.commitTo(2);
        assertRejected(0);
        follower.group.commitAll();
        assertEquals(2, found(0).batches().size());
    }

    @Test
    void servesNothingWhileItsTransactionsAreAheadOfItsLog() {
        restart(savedState(), leader.group.entries().subList(0, OPEN_INDEX));
        assertRejected(0);
    }

    @Test
    void servesAfterARestartWithNothingToReplay() {
        restart(savedState(), leader.group.entries());
        assertEquals(2, found(0).batches().size());
    }

    @Test
    void leaderRefersOnlyToANearbyHealthyVoterThatHasCaughtUp() {
        leader.group.setPeers(
                peer(2, MemberType.VOTER, /* isCaughtUp= */ true, /* mayLead= */ true),
                peer(3, MemberType.LEARNER, /* isCaughtUp= */ true, /* mayLead= */ true),
                peer(4, MemberType.VOTER, /* isCaughtUp= */ false, /* mayLead= */ true),
                peer(5, MemberType.VOTER, /* isCaughtUp= */ true, /* mayLead= */ false));
        assertEquals(OptionalInt.of(2), referral(2, 3, 4, 5));
        assertEquals(OptionalInt.empty(), referral(3, 4, 5));
        assertEquals(OptionalInt.empty(), referral(1, 2));
    }

    private static PeerStatus peer(int id, MemberType type, boolean isCaughtUp, boolean mayLead) {
        return new PeerStatus(
                new ReplicaId(id, new UUID(7, id)), type, 5, 0, isCaughtUp, isCaughtUp, false, true, mayLead, true);
    }

    private OptionalInt referral(Integer... nearby) {
        var found = read(leader, 0, new ReadPreference(true, List.of(nearby)::contains))
                .get(ReadOutcome.Found.class);
        assertEquals(found.preferredReplica().isPresent() ? 0 : 3, found.nextOffset());
        return found.preferredReplica();
    }

    private MemoryPartitionStates savedState() {
        leader.replica.stop();
        leader.group.run();
        return leader.states;
    }

    private void restart(MemoryPartitionStates states, List<Entry> stored) {
        follower = new ReplicaFixture(PartitionSettings.DEFAULT, states, stored);
        follower.group.follow(1, 2);
    }

    private void tickAfter(long ms) {
        follower.clock.advanceMs(ms);
        follower.group.tick(follower.clock);
    }

    private CompletableFuture<Void> park() {
        CompletableFuture<Void> woken = new CompletableFuture<>();
        var waiter = new CommitWaiter(1, follower.clock.inMs(3_600_000), new CommitWaiter.Listener() {
            @Override
            public void onReady() {
                woken.complete(null);
            }

            @Override
            public void onRejected(Failure failure) {
                woken.completeExceptionally(failure.toException());
            }
        });
        follower.replica.awaitCommit(waiter, 1, Isolation.READ_COMMITTED, /* allowsFollower= */ true);
        follower.group.run();
        assertFalse(woken.isDone());
        return woken;
    }

    private ReadOutcome.Found found(long offset) {
        return read(follower, offset, ReadPreference.ANY_REPLICA).get(ReadOutcome.Found.class);
    }

    private void assertRejected(long offset) {
        var failed = read(follower, offset, ReadPreference.ANY_REPLICA).get(ReadOutcome.Failed.class);
        assertEquals(ErrorReason.NOT_LEADER, failed.failure().reason());
    }

    private static ResultCaptor<ReadOutcome> read(ReplicaFixture from, long offset, ReadPreference preference) {
        ResultCaptor<ReadOutcome> result = new ResultCaptor<>();
        from.replica.read(new ReadRequest(
                offset, 1 << 20, true, 0, Isolation.READ_COMMITTED, preference, true, false, false, null, result));
        from.runColdReads();
        return result;
    }
}
