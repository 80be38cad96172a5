package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.partition.state.ProducerState;
import dev.balsa.broker.partition.state.TestStates;
import dev.balsa.broker.partition.state.WrittenBatch;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.broker.testing.Produced;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** An idempotent producer's batches have no duplicates, gaps or reordering across retries and leader changes. */
class IdempotenceTest {
    private static final long PRODUCER = 42;

    private final ReplicaFixture fixture = new ReplicaFixture();

    @Test
    void retryOfCommittedBatchGetsOriginalResult() {
        fixture.group.leadReady(1);
        Produced first = produce(0, 3);
        fixture.group.commitAll();
        fixture.clock.advanceMs(100);
        Produced retry = produce(0, 3);
        assertTrue(retry.appended().duplicate());
        assertEquals(Acks.QUORUM, retry.appended().reached());
        assertEquals(first.appended().baseOffset(), retry.appended().baseOffset());
        assertEquals(first.appended().lastOffset(), retry.appended().lastOffset());
        assertEquals(first.appended().appendTimeMs(), retry.appended().appendTimeMs());
        assertEquals(2, fixture.group.entries().size());
    }

    @Test
    void retryOfUncommittedBatchWaitsForTheOriginal() {
        fixture.group.leadReady(1);
        Produced first = produce(0, 3);
        Produced retry = fixture.produce(Batches.of(PRODUCER, 0, 0, 3), Acks.LEADER);
        fixture.group.durableAll();
        assertFalse(first.isDone() || retry.isDone());
        fixture.group.commitAll();
        assertFalse(first.appended().duplicate());
        assertTrue(retry.appended().duplicate());
        assertEquals(0, retry.appended().baseOffset());
        assertEquals(2, fixture.group.entries().size());
    }

    @Test
    void deduplicatesRetryQueuedWithOriginal() {
        fixture.group.leadReady(1);
        Produced first = submit(0, 2);
        Produced retry = submit(0, 2);
        Produced next = submit(2, 1);
        fixture.group.run();
        fixture.group.commitAll();
        assertFalse(first.appended().duplicate());
        assertTrue(retry.appended().duplicate());
        assertEquals(2, next.appended().baseOffset());
        assertEquals(List.of(0L, 2L), ReplicaFixture.baseOffsets(fixture.group.entries()));
    }

    @Test
    void deduplicatesMaximumInFlightBatches() {
        int inFlight = 20; // A literal on purpose: producers rely on this value.
        fixture.group.leadReady(1);
        for (int i = 0; i <= inFlight; i++) {
            produce(i, 1);
        }
        fixture.group.commitAll();
        for (int i = 1; i <= inFlight; i++) {
            assertEquals(i, produce(i, 1).appended().baseOffset());
        }
        Produced tooOld = produce(0, 1);
        assertEquals(ErrorReason.OUT_OF_ORDER_SEQUENCE, tooOld.failure().reason());
        // The batch was written, so the error must not be definite.
        assertFalse(tooOld.failure().definitelyNotWritten());
    }

    @Test
    void rejectsSequenceGapDefinitely() {
        fixture.group.leadReady(1);
        produce(0, 2);
        fixture.group.confirmsReads(true);
        Produced gap = produce(3, 1);
        fixture.group.commitAll();
        assertEquals(ErrorReason.OUT_OF_ORDER_SEQUENCE, gap.failure().reason());
        assertTrue(gap.failure().definitelyNotWritten());
        assertEquals("2", gap.failure().metadata().get("expected_sequence"));
    }

    /** The batches that seem to be missing have gone to a successor, of which this leader has not heard yet. */
    @Test
    void deposedLeaderReportsNoGapAndNoUnknownProducer() {
        fixture.group.leadReady(1);
        produce(0, 2);
        fixture.group.commitAll();
        fixture.group.confirmsReads(false);
        Produced gap = produce(3, 1);
        Produced unknown = fixture.produce(Batches.of(PRODUCER + 1, 0, 1, 1), Acks.QUORUM);
        fixture.group.follow(2, 3);
        assertEquals(ErrorReason.NOT_LEADER, gap.failure().reason());
        assertEquals(ErrorReason.NOT_LEADER, unknown.failure().reason());
    }

    @Test
    void rejectsOverlappingBatch() {
        fixture.group.leadReady(1);
        produce(0, 4);
        fixture.group.commitAll();
        assertEquals(ErrorReason.OUT_OF_ORDER_SEQUENCE, produce(0, 3).failure().reason());
        assertEquals(ErrorReason.OUT_OF_ORDER_SEQUENCE, produce(2, 4).failure().reason());
    }

    @Test
    void olderEpochIsFencedAndNewerStartsAtZero() {
        fixture.group.leadReady(1);
        produce(0, 1);
        Produced newer = fixture.produce(Batches.of(PRODUCER, 1, 0, 1), Acks.QUORUM);
        Produced older = produce(1, 1);
        assertEquals(ErrorReason.PRODUCER_FENCED, older.failure().reason());
        // Another copy of the batch may have been written before the epoch bump.
        assertFalse(older.failure().definitelyNotWritten());
        fixture.group.confirmsReads(true);
        Produced gap = fixture.produce(Batches.of(PRODUCER, 2, 5, 1), Acks.QUORUM);
        fixture.group.commitAll();
        assertEquals(ErrorReason.OUT_OF_ORDER_SEQUENCE, gap.failure().reason());
        assertEquals(1, newer.appended().baseOffset());
        assertEquals(ErrorReason.PRODUCER_FENCED, produce(1, 1).failure().reason());
    }

    @Test
    void unknownProducerMustBeginAtZero() {
        fixture.group.leadReady(1);
        fixture.group.confirmsReads(true);
        assertEquals(ErrorReason.UNKNOWN_PRODUCER, produce(7, 1).failure().reason());
        produce(0, 1);
        fixture.group.commitAll();
        assertEquals(1, fixture.replica.view().highWatermark());
    }

    @Test
    void sequencesWrapAround() {
        fixture.group.leadReady(1);
        MemoryPartitionStates states = new MemoryPartitionStates();
        states.save(
                fixture.replica.group(),
                TestStates.saved(
                        0,
                        List.of(new ProducerState(
                                PRODUCER,
                                0,
                                List.of(new WrittenBatch(
                                        Integer.MAX_VALUE - 3,
                                        Integer.MAX_VALUE - 2,
                                        0,
                                        fixture.clock.millis(),
                                        0,
                                        1))))),
                () -> {});
        ReplicaFixture near = new ReplicaFixture(PartitionSettings.DEFAULT, states, List.of());
        near.group.leadReady(2);
        Produced across = near.produce(Batches.of(PRODUCER, 0, Integer.MAX_VALUE - 1, 3), Acks.QUORUM);
        Produced after = near.produce(Batches.of(PRODUCER, 0, 1, 1), Acks.QUORUM);
        near.group.commitAll();
        assertEquals(0, across.appended().baseOffset());
        assertEquals(3, after.appended().baseOffset());
        Produced retry = near.produce(Batches.of(PRODUCER, 0, Integer.MAX_VALUE - 1, 3), Acks.QUORUM);
        assertTrue(retry.appended().duplicate());
        assertEquals(2, retry.appended().lastOffset());
    }

    @Test
    void newLeaderRecognisesRetriesOfTheTailItInherited() {
        fixture.group.follow(1, 2);
        fixture.group.receive(othersEntries(0, 1));
        fixture.group.lead(2);
        Produced retry = produce(1, 1);
        assertFalse(retry.isDone());
        Produced next = produce(2, 1);
        fixture.group.commitAll();
        assertTrue(retry.appended().duplicate());
        assertEquals(1, retry.appended().baseOffset());
        assertEquals(1, retry.appended().leaderEpoch());
        assertEquals(2, next.appended().baseOffset());
    }

    @Test
    void truncatedBatchIsNotADuplicate() {
        fixture.group.leadReady(1);
        Produced lost = produce(0, 2);
        assertFalse(lost.isDone());
        fixture.group.follow(2, 3);
        assertEquals(ErrorReason.LEADERSHIP_LOST, lost.failure().reason());
        fixture.group.truncateFrom(2);
        fixture.group.leadReady(3);
        Produced retry = produce(0, 2);
        fixture.group.commitAll();
        assertFalse(retry.appended().duplicate());
        assertEquals(0, retry.appended().baseOffset());
    }

    @Test
    void survivingTailIsRememberedByTheSameBrokerAsLaterLeader() {
        fixture.group.leadReady(1);
        produce(0, 2);
        fixture.group.follow(2, 3);
        fixture.group.leadReady(3);
        Produced retry = produce(0, 2);
        assertTrue(retry.appended().duplicate());
        assertEquals(List.of(0L), ReplicaFixture.baseOffsets(fixture.group.entries()));
    }

    @Test
    void rejectedProposalLeavesNoTrace() {
        fixture.group.leadReady(1);
        fixture.group.confirmsReads(true);
        fixture.group.rejectProposals(RejectReason.OVERLOADED);
        Produced first = submit(0, 1);
        Produced second = submit(1, 1);
        fixture.group.run();
        assertTrue(first.failure().definitelyNotWritten() && second.failure().definitelyNotWritten());
        fixture.group.rejectProposals(null);
        assertEquals(ErrorReason.UNKNOWN_PRODUCER, produce(1, 1).failure().reason());
        Produced retry = produce(0, 1);
        fixture.group.commitAll();
        assertEquals(0, retry.appended().baseOffset());
    }

    /** A batch validated against a pending proposal would leave a sequence gap if that proposal were rejected. */
    @Test
    void validationWaitsForPendingProposal() {
        fixture.group.leadReady(1);
        fixture.group.confirmsReads(true);
        fixture.group.pauseCallbacks(true);
        fixture.group.rejectProposals(RejectReason.OVERLOADED);
        Produced first = produce(0, 1);
        fixture.group.rejectProposals(null);
        Produced second = produce(1, 1);
        assertEquals(1, fixture.group.proposals());
        fixture.group.pauseCallbacks(false);
        fixture.group.run();
        assertEquals(ErrorReason.THROTTLED, first.failure().reason());
        assertEquals(ErrorReason.UNKNOWN_PRODUCER, second.failure().reason());
        assertEquals(List.of(), ReplicaFixture.baseOffsets(fixture.group.entries()));
    }

    @Test
    void followerStateDeduplicatesAfterElection() {
        fixture.group.follow(1, 2);
        fixture.group.receive(othersEntries(0, 1));
        fixture.group.commitAll();
        assertEquals(2, fixture.replica.view().highWatermark());
        fixture.group.leadReady(2);
        assertTrue(produce(1, 1).appended().duplicate());
    }

    @Test
    void slowlyGrowingStateIsSavedRarelyButSoonAfterTheLastWrite() {
        fixture.group.leadReady(1);
        fixture.group.tick(fixture.clock);
        for (int second = 1; second <= 40; second++) {
            if (second <= 33) {
                produce(second - 1, 1);
                fixture.group.commitAll();
            }
            fixture.clock.advanceMs(1_000);
            fixture.group.tick(fixture.clock);
            assertEquals(second < 30 ? 0 : second < 37 ? 1 : 2, fixture.states.saves(), "after " + second + " s");
        }
    }

    @Test
    void stateSurvivesARestartWithoutReadingTheWholeLog() {
        fixture.group.leadReady(1);
        for (int i = 0; i < 10; i++) {
            produce(i, 1);
            fixture.group.commitAll();
        }
        fixture.group.tick(fixture.clock);
        fixture.clock.advanceMs(TimeUnit.NANOSECONDS.toMillis(PartitionSettings.DEFAULT.saveEveryNanos()) - 1);
        fixture.group.tick(fixture.clock);
        assertEquals(0, fixture.states.saves());
        fixture.clock.advanceMs(1);
        fixture.group.tick(fixture.clock);
        assertEquals(1, fixture.states.saves());
        List<Entry> stored = fixture.group.entries();

        ReplicaFixture restarted = new ReplicaFixture(PartitionSettings.DEFAULT, fixture.states, stored);
        restarted.group.leadReady(2);
        // Only the new no-op was delivered: eleven of twelve entries were applied before.
        Produced retry = restarted.produce(Batches.of(PRODUCER, 0, 9, 1), Acks.QUORUM);
        assertTrue(retry.appended().duplicate());
        assertEquals(9, retry.appended().baseOffset());
        Produced next = restarted.produce(Batches.of(PRODUCER, 0, 10, 1), Acks.QUORUM);
        restarted.group.commitAll();
        assertEquals(10, next.appended().baseOffset());
    }

    @Test
    void withoutSavedStateARestartReplaysTheLog() {
        fixture.group.leadReady(1);
        produce(0, 2);
        fixture.group.commitAll();
        List<Entry> stored = fixture.group.entries();
        ReplicaFixture restarted = new ReplicaFixture(PartitionSettings.DEFAULT, new MemoryPartitionStates(), stored);
        // Elected during replay: idempotent writes are rejected until it completes.
        restarted.group.lead(2);
        Produced early = restarted.produce(Batches.of(PRODUCER, 0, 0, 2), Acks.QUORUM);
        assertEquals(ErrorReason.NO_LEADER, early.failure().reason());
        assertTrue(early.failure().definitelyNotWritten());
        restarted.group.commitAll();
        assertTrue(restarted
                .produce(Batches.of(PRODUCER, 0, 0, 2), Acks.QUORUM)
                .appended()
                .duplicate());
    }

    @Test
    void entriesDeliveredAgainAreNotAppliedTwice() {
        fixture.group.leadReady(1);
        for (int i = 0; i < ProducerState.MAX_BATCHES + 3; i++) {
            produce(i, 1);
        }
        fixture.group.commitAll();
        fixture.replicas.stop(fixture.replica.group(), () -> {});
        fixture.group.run();
        assertEquals(1, fixture.states.saves());
        // The segments lag the saved state, so the entries in between are redelivered.
        List<Entry> all = fixture.group.entries();
        ReplicaFixture restarted = new ReplicaFixture(PartitionSettings.DEFAULT, fixture.states, all.subList(0, 3));
        restarted.group.receive(all.subList(3, all.size()));
        restarted.group.commitAll();
        restarted.group.leadReady(2);
        assertEquals(
                3,
                restarted
                        .produce(Batches.of(PRODUCER, 0, 3, 1), Acks.QUORUM)
                        .appended()
                        .baseOffset());
        assertEquals(
                ErrorReason.OUT_OF_ORDER_SEQUENCE,
                restarted
                        .produce(Batches.of(PRODUCER, 0, 2, 1), Acks.QUORUM)
                        .failure()
                        .reason());
    }

    @Test
    void stateAheadOfTheLogStopsTheReplica() {
        MemoryPartitionStates states = new MemoryPartitionStates();
        states.save(fixture.replica.group(), TestStates.saved(50, List.of()), () -> {});
        ReplicaFixture broken = new ReplicaFixture(PartitionSettings.DEFAULT, states, List.of());
        assertThrows(IllegalStateException.class, () -> broken.group.lead(1));
    }

    private Produced produce(int baseSequence, int records) {
        return fixture.produce(Batches.of(PRODUCER, 0, baseSequence, records), Acks.QUORUM);
    }

    private Produced submit(int baseSequence, int records) {
        return fixture.submit(Batches.of(PRODUCER, 0, baseSequence, records), Acks.QUORUM, new WritePipeline(), false);
    }

    /** The entries of another leader in term 1: its no-op and one batch per sequence. */
    private List<Entry> othersEntries(int... sequences) {
        ReplicaFixture other = new ReplicaFixture();
        other.group.lead(1);
        for (int sequence : sequences) {
            other.produce(Batches.of(PRODUCER, 0, sequence, 1), Acks.NONE);
        }
        return other.group.entries();
    }
}
