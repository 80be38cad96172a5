package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.BatchLocation;
import dev.balsa.broker.partition.produce.BatchProposal;
import dev.balsa.broker.partition.produce.PendingProduces;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.UncommittedBytes;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.Produced;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Every produce request gets one response at the requested acks level, and a failure states whether it is definite. */
class AcknowledgementTest {
    private final ReplicaFixture fixture = new ReplicaFixture();

    @Test
    void acksNoneRespondsImmediatelyWithoutOffset() {
        fixture.group.leadReady(1);
        Produced produced = fixture.produce(Batches.plain("a"), Acks.NONE);
        assertEquals(
                new ProduceOutcome.Appended(-1, -1, -1, TimestampType.CREATE_TIME, 1, 0, Acks.NONE, false),
                produced.appended());
        fixture.group.durableAll();
        fixture.group.commitAll();
        assertEquals(1, fixture.replica.view().highWatermark());
    }

    @Test
    void acksLeaderRespondsWhenLocallyDurable() {
        fixture.group.leadReady(1);
        Produced produced = fixture.produce(Batches.plain("a", "b"), Acks.LEADER);
        assertFalse(produced.isDone());
        fixture.group.durableAll();
        ProduceOutcome.Appended appended = produced.appended();
        assertEquals(Acks.LEADER, appended.reached());
        assertEquals(0, appended.baseOffset());
        assertEquals(1, appended.lastOffset());
        assertEquals(1, appended.leaderEpoch());
        assertEquals(fixture.clock.millis(), appended.appendTimeMs());
        fixture.group.commitAll();
    }

    @Test
    void acksLeaderReportsQuorumIfCommittedFirst() {
        fixture.group.leadReady(1);
        Produced produced = fixture.produce(Batches.plain("a"), Acks.LEADER);
        fixture.group.commitAll();
        assertEquals(Acks.QUORUM, produced.appended().reached());
        fixture.group.durableAll();
    }

    @Test
    void acksQuorumWaitsForCommit() {
        fixture.group.leadReady(1);
        Produced first = fixture.produce(Batches.plain("a"), Acks.QUORUM);
        Produced second = fixture.produce(Batches.plain("b"), Acks.QUORUM);
        fixture.group.durableAll();
        assertFalse(first.isDone());
        fixture.group.commitTo(2);
        assertEquals(Acks.QUORUM, first.appended().reached());
        assertFalse(second.isDone());
        fixture.group.commitTo(3);
        assertEquals(1, second.appended().baseOffset());
    }

    @Test
    void concurrentWritesShareOneOrderedProposal() {
        fixture.group.leadReady(1);
        List<Produced> all = List.of(
                fixture.submit(Batches.plain("a"), Acks.QUORUM, new WritePipeline(), false),
                fixture.submit(Batches.plain("b", "c"), Acks.QUORUM, new WritePipeline(), false),
                fixture.submit(Batches.plain("d"), Acks.QUORUM, new WritePipeline(), false));
        fixture.group.run();
        assertEquals(1, fixture.group.proposals());
        fixture.group.commitAll();
        assertEquals(
                List.of(0L, 1L, 3L),
                all.stream().map(each -> each.appended().baseOffset()).toList());
    }

    @Test
    void leadershipLossMakesInFlightWritesIndefinite() {
        fixture.group.leadReady(1);
        Produced quorum = fixture.produce(Batches.plain("a"), Acks.QUORUM);
        Produced leader = fixture.produce(Batches.plain("b"), Acks.LEADER);
        fixture.group.follow(2, 3);
        for (Produced each : List.of(quorum, leader)) {
            assertEquals(ErrorReason.LEADERSHIP_LOST, each.failure().reason());
            assertFalse(each.failure().definitelyNotWritten());
        }
        fixture.group.commitAll();
    }

    /** Another leader may have overwritten the index: only (index, term) identifies a batch. */
    @Test
    void overwrittenEntryIsNotAcknowledged() {
        fixture.group.leadReady(1);
        Produced produced = fixture.produce(Batches.plain("mine"), Acks.QUORUM);
        // Deposed, truncated and re-elected before the listener runs, so it sees only the leadership of term 3.
        fixture.group.truncateFrom(2);
        fixture.group.receive(List.of(entry(2, 2, "theirs")));
        fixture.group.lead(3);
        assertEquals(ErrorReason.LEADERSHIP_LOST, produced.failure().reason());
        Produced retry = fixture.produce(Batches.plain("mine again"), Acks.QUORUM);
        fixture.group.commitAll();
        assertEquals(1, retry.appended().baseOffset());
        assertEquals(3, retry.appended().leaderEpoch());
    }

    @Test
    void pendingIsMatchedByIndexAndTerm() {
        PendingProduces pending = new PendingProduces(() -> 0, new UncommittedBytes(HeapAccount.fixed(1_000)));
        Produced produced = new Produced();
        pending.onAppended(new BatchLocation(5, 1, 10, 10, 0, 0), write(produced));
        pending.onCommitted(5, 2, () -> Failure.of(ErrorReason.LEADERSHIP_LOST, "overwritten by another entry"));
        assertEquals(ErrorReason.LEADERSHIP_LOST, produced.failure().reason());
        assertEquals(0, pending.uncommittedBytes());
    }

    /** A former leader may never report its usage again. */
    @Test
    void leadershipLossReleasesBudgetImmediately() {
        UncommittedBytes budget = new UncommittedBytes(HeapAccount.fixed(1_000));
        PendingProduces pending = new PendingProduces(() -> 0, budget);
        pending.onAppended(new BatchLocation(5, 1, 10, 10, 0, 0), write(new Produced()));
        pending.updateBudget();
        assertFalse(budget.hasCapacity(0, 1_000));
        pending.failAll(Failure.of(ErrorReason.LEADERSHIP_LOST, "the test"));
        assertTrue(budget.hasCapacity(0, 1_000));
    }

    @Test
    void proposalResultAfterLeadershipLossIsIndefinite() {
        fixture.group.leadReady(1);
        fixture.group.pauseCallbacks(true);
        Produced produced = fixture.produce(Batches.plain("a"), Acks.QUORUM);
        fixture.group.follow(2, 3);
        fixture.group.pauseCallbacks(false);
        fixture.group.run();
        assertEquals(ErrorReason.LEADERSHIP_LOST, produced.failure().reason());
    }

    /** Pending writes hold memory until they complete, and a halted group makes no further callbacks. */
    @Test
    void haltFailsProposedAndQueuedWrites() {
        fixture.group.leadReady(1);
        fixture.group.pauseCallbacks(true);
        Produced proposed = fixture.produce(Batches.plain("a"), Acks.QUORUM);
        Produced waiting = fixture.produce(Batches.plain("b"), Acks.QUORUM);
        fixture.group.halt();
        assertFalse(proposed.failure().definitelyNotWritten());
        assertTrue(waiting.failure().definitelyNotWritten());
    }

    @Test
    void batchesWaitForUncommittedBytesBudget() {
        int sizeBytes = Batches.plain("a").sizeBytes();
        ReplicaFixture small = new ReplicaFixture(3L * sizeBytes);
        small.group.leadReady(1);
        Produced first = small.produce(Batches.plain("a"), Acks.QUORUM);
        Produced second = small.produce(Batches.plain("b"), Acks.QUORUM);
        assertEquals(2, small.group.entries().size(), "the no-op and one batch: the second exceeds the budget");
        small.group.commitAll();
        assertEquals(0, first.appended().baseOffset());
        small.group.commitAll();
        assertEquals(1, second.appended().baseOffset());
    }

    @Test
    void formerLeaderHoldsNoBudget() {
        int sizeBytes = Batches.plain("a").sizeBytes();
        ReplicaFixture small = new ReplicaFixture((long) sizeBytes);
        small.group.leadReady(1);
        small.produce(Batches.plain("a"), Acks.QUORUM);
        small.group.follow(2, 3);
        small.group.truncateFrom(2);
        small.group.leadReady(3);
        Produced again = small.produce(Batches.plain("b"), Acks.QUORUM);
        Produced alone = small.produce(Batches.plain("c"), Acks.NONE);
        small.group.commitAll();
        assertEquals(Acks.QUORUM, again.appended().reached());
        small.group.commitAll();
        assertEquals(Acks.NONE, alone.appended().reached());
        assertEquals(2, small.replica.view().highWatermark());
    }

    @Test
    void timeoutAfterAppendIsUnknownAndLeavesTheBatch() {
        fixture.group.leadReady(1);
        Produced produced = fixture.produce(Batches.plain("a"), Acks.QUORUM);
        fixture.clock.advanceMs(ReplicaFixture.TIMEOUT_MS - 1);
        fixture.group.tick(fixture.clock);
        assertFalse(produced.isDone());
        fixture.clock.advanceMs(1);
        fixture.group.tick(fixture.clock);
        assertEquals(ErrorReason.COMMIT_TIMEOUT, produced.failure().reason());
        assertFalse(produced.failure().definitelyNotWritten());
        fixture.group.commitAll();
        assertEquals(1, fixture.replica.view().highWatermark());
    }

    @Test
    void followerRejectsWithLeaderHint() {
        fixture.group.follow(4, 3);
        Failure failure = fixture.produce(Batches.plain("a"), Acks.QUORUM).failure();
        assertEquals(ErrorReason.NOT_LEADER, failure.reason());
        assertTrue(failure.definitelyNotWritten());
        assertEquals(3, failure.leader().leaderId());
        assertEquals(4, failure.leader().leaderEpoch());
    }

    @Test
    void failsImmediatelyWithoutLeader() {
        fixture.group.follow(4, null);
        Failure failure = fixture.produce(Batches.plain("a"), Acks.QUORUM).failure();
        assertEquals(ErrorReason.NO_LEADER, failure.reason());
        assertTrue(failure.definitelyNotWritten());
        assertTrue(failure.retryAfterMs() > 0);
    }

    @Test
    void rejectedProposalIsDefinite() {
        fixture.group.leadReady(1);
        fixture.group.rejectProposals(RejectReason.OVERLOADED);
        Failure overloaded = fixture.produce(Batches.plain("a"), Acks.QUORUM).failure();
        assertEquals(ErrorReason.THROTTLED, overloaded.reason());
        fixture.group.rejectProposals(RejectReason.NOT_LEADER);
        Failure deposed = fixture.produce(Batches.plain("a"), Acks.QUORUM).failure();
        assertEquals(ErrorReason.NO_LEADER, deposed.reason());
        assertTrue(overloaded.definitelyNotWritten() && deposed.definitelyNotWritten());
    }

    @Test
    void overloadedEventLoopRejectsDefinitely() {
        fixture.group.leadReady(1);
        fixture.group.loopIsFull(true);
        Failure failure = fixture.produce(Batches.plain("a"), Acks.QUORUM).failure();
        assertEquals(ErrorReason.THROTTLED, failure.reason());
        assertTrue(failure.definitelyNotWritten());
    }

    @Test
    void rejectsStaleLeaderEpoch() {
        fixture.group.leadReady(7);
        Produced produced = new Produced();
        fixture.replica.produce(new ProduceWrite(
                Batches.plain("a"),
                Acks.QUORUM,
                6,
                fixture.clock.inMs(100),
                new WritePipeline(),
                false,
                null,
                produced));
        fixture.group.run();
        assertEquals(ErrorReason.STALE_LEADER_EPOCH, produced.failure().reason());
        assertEquals(7, produced.failure().leader().leaderEpoch());
    }

    @Test
    void haltedReplicaFailsPendingAndNewWrites() {
        fixture.group.leadReady(1);
        Produced pending = fixture.produce(Batches.plain("a"), Acks.QUORUM);
        fixture.group.halt();
        assertEquals(ErrorReason.LEADERSHIP_LOST, pending.failure().reason());
        assertEquals(
                ErrorReason.NO_LEADER,
                fixture.produce(Batches.plain("b"), Acks.QUORUM).failure().reason());
        assertFalse(fixture.replica.view().leads());
    }

    @Test
    void stoppedReplicaFailsPendingAndNewWrites() {
        fixture.group.leadReady(1);
        Produced pending = fixture.produce(Batches.plain("a"), Acks.QUORUM);
        fixture.replicas.stop(fixture.replica.group(), () -> {});
        fixture.group.run();
        assertFalse(pending.failure().definitelyNotWritten());
        int proposals = fixture.group.proposals();
        assertEquals(
                ErrorReason.NO_LEADER,
                fixture.produce(Batches.plain("b"), Acks.QUORUM).failure().reason());
        assertEquals(proposals, fixture.group.proposals());
        assertNull(fixture.replicas.find(fixture.replica.partition()));
    }

    @Test
    void throwingCallbackDoesNotAffectReplica() {
        fixture.group.leadReady(1);
        fixture.replica.produce(new ProduceWrite(
                Batches.plain("a"),
                Acks.QUORUM,
                0,
                fixture.clock.inMs(100),
                new WritePipeline(),
                false,
                null,
                outcome -> {
                    throw new IllegalStateException("thrown by the test");
                }));
        Produced next = fixture.produce(Batches.plain("b"), Acks.QUORUM);
        fixture.group.commitAll();
        assertEquals(1, next.appended().baseOffset());
    }

    private ProduceWrite write(Produced produced) {
        return new ProduceWrite(
                Batches.plain("a"),
                Acks.QUORUM,
                0,
                fixture.clock.inMs(100),
                new WritePipeline(),
                false,
                null,
                produced);
    }

    private Entry entry(long index, int term, String value) {
        return fixture.group
                .factory()
                .create(fixture.group.entries().getLast(), index, term, new BatchProposal(Batches.plain(value)));
    }
}
