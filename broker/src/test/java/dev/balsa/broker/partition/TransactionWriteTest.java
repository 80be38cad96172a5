package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.Produced;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.ResultCaptor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Which batches a leader admits to a transaction, and what markers do. */
class TransactionWriteTest {
    private static final long PRODUCER = 7;

    private ReplicaFixture fixture = leader(new ReplicaFixture());

    private static ReplicaFixture leader(ReplicaFixture fixture) {
        fixture.group.leadReady(1);
        return fixture;
    }

    @Test
    void batchesWaitInOrderForOneRegistrationWhileOthersPass() {
        fixture.coordinator.responds = false;
        WritePipeline stream = new WritePipeline();
        Produced first = fixture.produce(Batches.transactional(PRODUCER, 0, 0), Acks.QUORUM, stream, false);
        Produced onOtherStream = write(0, 1);
        Produced onSameStream = fixture.produce(Batches.plain("a"), Acks.QUORUM, stream, false);
        Produced unrelated = fixture.produce(Batches.plain("b"), Acks.QUORUM);
        fixture.group.commitAll();
        assertEquals(0, unrelated.appended().baseOffset());
        assertEquals(1, fixture.replica.view().highWatermark());

        acceptLast();
        fixture.group.commitAll();
        assertEquals(1, first.appended().baseOffset());
        assertEquals(2, onOtherStream.appended().baseOffset());
        assertEquals(3, onSameStream.appended().baseOffset());
        assertEquals(1, fixture.coordinator.calls.size());
    }

    @Test
    void replicaIsListedOnlyWhileItHasAnOpenTransaction() {
        assertEquals(List.of(), fixture.replicas.withOpenTransactions());
        write(0, 0);
        fixture.group.commitAll();
        assertEquals(List.of(fixture.replica), fixture.replicas.withOpenTransactions());

        var _ = fixture.mark(PRODUCER, 0, true);
        fixture.group.commitAll();
        assertEquals(List.of(), fixture.replicas.withOpenTransactions());
    }

    @Test
    void rejectedRegistrationFailsTheBatchAndItsPipeline() {
        fixture.coordinator.responds = false;
        WritePipeline stream = new WritePipeline();
        Produced first = fixture.produce(Batches.transactional(PRODUCER, 0, 0), Acks.QUORUM, stream, false);
        Produced second = fixture.produce(Batches.transactional(PRODUCER, 0, 1), Acks.QUORUM, stream, false);
        fixture.coordinator.calls.getLast().reject(ErrorReason.PRODUCER_FENCED);
        fixture.group.run();
        assertEquals(ErrorReason.PRODUCER_FENCED, first.failure().reason());
        assertTrue(first.failure().definitelyNotWritten());
        assertEquals(ErrorReason.STREAM_PARTITION_FAILED, second.failure().reason());
        assertEquals(1, fixture.group.entries().size());
    }

    @Test
    void markerThatOvertakesTheRegistrationKeepsTheTransactionClosed() {
        fixture.coordinator.responds = false;
        Produced late = write(0, 0);
        CompletableFuture<Void> marked = fixture.mark(PRODUCER, 0, false);
        acceptLast();
        assertEquals(ErrorReason.TRANSACTION_ABORTED, late.failure().reason());
        assertFalse(marked.isDone(), "the marker is not committed");
        fixture.group.commitAll();
        assertEquals(Future.State.SUCCESS, marked.state());
        assertEquals(List.of(), open());
    }

    @Test
    void forgottenMarkerAlsoKeepsTheTransactionClosed() {
        fixture.coordinator.responds = false;
        Produced late = write(0, 0);
        for (long producerId = PRODUCER; producerId < PRODUCER + 3; producerId++) {
            var _ = fixture.mark(producerId, 0, false);
        }
        fixture.group.commitAll();
        fixture.expireProducers();
        acceptLast();
        assertEquals(ErrorReason.THROTTLED, late.failure().reason());
    }

    @Test
    void nextTransactionWaitsForThePreviousMarkerButNotForItsCommit() {
        write(0, 0);
        Produced next = write(1, 0);
        assertEquals(List.of(0L), ReplicaFixture.baseOffsets(fixture.group.entries()));
        var _ = fixture.mark(PRODUCER, 0, true);
        assertEquals(List.of(0L, 1L), ReplicaFixture.baseOffsets(fixture.group.entries()));
        fixture.group.commitAll();
        assertEquals(1, next.appended().baseOffset());
        assertEquals(1, open().getFirst().firstOffset());
    }

    @Test
    void twoTransactionsOfAProducerNeverShareAProposal() {
        fixture.submit(Batches.transactional(PRODUCER, 0, 0), Acks.QUORUM, new WritePipeline(), false);
        write(1, 0);
        assertEquals(List.of(0L), ReplicaFixture.baseOffsets(fixture.group.entries()));
    }

    @Test
    void onlyItsOwnMarkerEndsATransaction() {
        var sameEpoch = new TransactionMarker(PRODUCER, (short) 0, 1, true, false);
        write(0, 0);
        var _ = fixture.mark(sameEpoch);
        fixture.coordinator.responds = false;
        write(0, 1);
        fixture.coordinator.calls.getLast().response().complete(2L);
        fixture.group.run();

        var _ = fixture.mark(sameEpoch);
        var _ = fixture.mark(new TransactionMarker(PRODUCER, (short) 1, 3, true, true));
        fixture.group.commitAll();
        assertEquals(1, open().getFirst().firstOffset());

        var _ = fixture.mark(new TransactionMarker(PRODUCER, (short) 0, 2, false, false));
        fixture.group.commitAll();
        assertEquals(List.of(), open());
        assertEquals(1, fixture.readCommitted(0, 1 << 20).batches().size());
    }

    @Test
    void retryAfterTheEndHasAnUnknownOutcome() {
        write(0, 0);
        var _ = fixture.mark(PRODUCER, 0, false);
        Failure failure = write(0, 0).failure();
        assertEquals(ErrorReason.TRANSACTION_ABORTED, failure.reason());
        assertFalse(failure.definitelyNotWritten());
    }

    @Test
    void plainBatchOfTheProducerCannotEnterOrFenceItsTransaction() {
        write(0, 0);
        for (CheckedBatch batch : List.of(Batches.of(PRODUCER, 0, 1, 1), Batches.of(PRODUCER, 1, 0, 1))) {
            assertEquals(
                    ErrorReason.INVALID_TRANSACTION_STATE,
                    fixture.produce(batch, Acks.QUORUM).failure().reason());
        }
    }

    @Test
    void rejectedProposalOpensAndEndsNothing() {
        fixture.group.rejectProposals(RejectReason.OVERLOADED);
        assertEquals(ErrorReason.THROTTLED, write(0, 0).failure().reason());
        fixture.group.rejectProposals(null);
        write(0, 0);
        assertEquals(2, fixture.coordinator.calls.size());

        fixture.group.rejectProposals(RejectReason.OVERLOADED);
        assertTrue(fixture.mark(PRODUCER, 0, true).isCompletedExceptionally());
        fixture.group.rejectProposals(null);
        assertFalse(write(1, 0).isDone());
        assertEquals(List.of(0L), ReplicaFixture.baseOffsets(fixture.group.entries()));
    }

    @Test
    void lossOfLeadershipFailsHeldBatchesAndMarkers() {
        fixture.coordinator.responds = false;
        Produced held = write(0, 0);
        CompletableFuture<Void> uncommitted = fixture.mark(PRODUCER + 1, 0, true);
        fixture.group.follow(2, 2);
        assertEquals(ErrorReason.NOT_LEADER, held.failure().reason());
        assertTrue(uncommitted.isCompletedExceptionally());
        assertTrue(fixture.mark(PRODUCER, 0, true).isCompletedExceptionally());
    }

    @Test
    void newLeaderInheritsUncommittedMarkersAndBatches() {
        write(0, 0);
        var _ = fixture.mark(PRODUCER, 0, true);
        write(1, 0);
        fixture.group.follow(2, null);
        fixture.group.lead(3);
        assertEquals(ErrorReason.TRANSACTION_ABORTED, write(0, 1).failure().reason());
        fixture.coordinator.responds = false;
        Produced continued = write(1, 1);
        fixture.group.commitAll();
        assertEquals(2, continued.appended().baseOffset());
    }

    @Test
    void heldBatchTimesOut() {
        fixture.coordinator.responds = false;
        Produced held = write(0, 0);
        fixture.group.tick(fixture.clock);
        assertFalse(fixture.group.nextTick(fixture.clock).isIdle());
        fixture.clock.advanceMs(ReplicaFixture.TIMEOUT_MS);
        fixture.group.tick(fixture.clock);
        assertTrue(held.failure().message().contains("transaction coordinator"));
        assertTrue(held.failure().definitelyNotWritten());
    }

    @Test
    void heldBatchesLeaveRoomForOtherWrites() {
        fixture.coordinator.responds = false;
        String value = "x".repeat(900_000);
        Produced last = new Produced();
        for (int sequence = 0; sequence < 40; sequence++) {
            var stamp = new ProducerStamp(PRODUCER, (short) 0, sequence, true);
            last = fixture.produce(Batches.checked(Batches.bytes(stamp, value)), Acks.QUORUM);
        }
        assertEquals(ErrorReason.THROTTLED, last.failure().reason());
        assertEquals(
                Acks.NONE,
                fixture.produce(Batches.large(1_000_000), Acks.NONE).appended().reached());
    }

    @Test
    void producerWithAnOpenTransactionIsNeverEvicted() {
        write(0, 0);
        fixture.clock.advanceMs(2 * PartitionSettings.DEFAULT.producerExpiryMs());
        for (long other = 100; other < 110; other++) {
            fixture.produce(Batches.of(other, 0, 0, 1), Acks.QUORUM);
            var _ = fixture.mark(other, 0, true);
        }
        fixture.group.commitAll();
        fixture.expireProducers();
        assertTrue(write(0, 0).appended().duplicate());
        assertEquals(1, open().size());
    }

    @Test
    void openTransactionsAreLimited() {
        fixture = leader(new ReplicaFixture(withMaxOpen(1)));
        write(0, 0);
        Produced other = fixture.produce(Batches.transactional(PRODUCER + 1, 0, 0), Acks.QUORUM);
        assertEquals(ErrorReason.THROTTLED, other.failure().reason());
    }

    @Test
    void tooManyAbortedTransactionsStopNewOnesUntilRecordsAreDeleted() {
        int epoch = abortUntilRejected();
        fixture.replica.deleteRecords(-1, _ -> {}, failure -> fail(failure.message()));
        fixture.group.run();
        fixture.group.commitAll();
        assertAdmitted(epoch);
    }

    @Test
    void compactionAdmitsNewTransactionsWithoutAnotherCommit() throws IOException {
        int epoch = abortUntilRejected();
        fixture.group.log().compacted().commit(CompactedPrefix.NONE.replace(0, epoch, List.of()), CompactedPrefix.NONE);
        fixture.group.tick(fixture.clock);
        assertAdmitted(epoch);
    }

    /** Returns the number of aborted transactions, each with one record and an epoch of its own. */
    private int abortUntilRejected() {
        fixture = leader(ReplicaFixture.withAbortedMemory(8 << 10));
        int epoch = 0;
        for (; epoch < 1_000 && !write(epoch, 0).isDone(); epoch++) {
            var _ = fixture.mark(PRODUCER, epoch, false);
            fixture.group.commitAll();
        }
        assertTrue(epoch > 500 && epoch < 1_000, "2 KiB held " + epoch);
        assertTrue(write(epoch, 0).failure().message().contains("delete old records"));
        return epoch;
    }

    private void assertAdmitted(int epoch) {
        Produced admitted = write(epoch, 0);
        fixture.group.commitAll();
        assertEquals(epoch, admitted.appended().baseOffset());
    }

    @Test
    void operatorAbortsATransactionThatNoCoordinatorEnds() {
        write(3, 0);
        fixture.group.commitAll();
        assertEquals(List.of(new OpenTransaction(PRODUCER, (short) 3, 0, fixture.clock.millis())), open());
        var _ = fixture.replica.abortTransaction(open().getFirst());
        fixture.group.run();
        fixture.group.commitAll();
        assertEquals(List.of(), open());
        assertEquals(List.of(), fixture.readCommitted(0, 1 << 20).batches());
        assertEquals(ErrorReason.TRANSACTION_ABORTED, write(3, 1).failure().reason());
    }

    private Produced write(int epoch, int sequence) {
        return fixture.produce(Batches.transactional(PRODUCER, epoch, sequence), Acks.QUORUM);
    }

    private void acceptLast() {
        fixture.coordinator.calls.getLast().accept();
        fixture.group.run();
    }

    private List<OpenTransaction> open() {
        ResultCaptor<List<OpenTransaction>> open = new ResultCaptor<>();
        fixture.replica.openTransactions(open, failure -> fail(failure.message()));
        fixture.group.run();
        return open.get();
    }

    private static PartitionSettings withMaxOpen(int maxOpen) {
        PartitionSettings base = PartitionSettings.DEFAULT;
        return Copy.of(PartitionSettings.DEFAULT)
                .with(PartitionSettings::maxQueuedBytes, base.maxQueuedBytes())
                .with(PartitionSettings::maxUncommittedBytes, base.maxUncommittedBytes())
                .with(PartitionSettings::maxProposalBytes, base.maxProposalBytes())
                .with(PartitionSettings::maxOpenTransactions, maxOpen)
                .with(PartitionSettings::producerExpiryMs, base.producerExpiryMs())
                .with(PartitionSettings::maxFetchWaiters, base.maxFetchWaiters())
                .with(PartitionSettings::saveEveryEntries, base.saveEveryEntries())
                .with(PartitionSettings::saveEveryNanos, base.saveEveryNanos())
                .build();
    }
}
