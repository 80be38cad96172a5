package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.Produced;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RejectReason;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A conditional write gets the offset that it expects, or learns a committed end offset. */
class ConditionalAppendTest {
    private final ReplicaFixture fixture = new ReplicaFixture();

    @BeforeEach
    void lead() {
        fixture.group.leadReady(1);
        fixture.group.confirmsReads(true);
    }

    @Test
    void oneOfTwoWritesInOneProposalWins() {
        Produced winner = submit(Batches.plain("a", "b"), 0, new WritePipeline());
        Produced loser = submit(Batches.plain("c"), 0, new WritePipeline());
        Produced next = append(Batches.plain("d"), 2);
        assertFalse(loser.isDone());
        fixture.group.commitAll();
        assertEquals(0, winner.appended().baseOffset());
        assertEquals(2, next.appended().baseOffset());
        assertMismatch(3, loser);
    }

    @Test
    void truncatedTailIsNeverReported() {
        append(Batches.plain("a"), 0);
        Produced loser = append(Batches.plain("b"), 0);
        fixture.group.follow(2, 3);
        assertEquals(ErrorReason.NOT_LEADER, loser.failure().reason());
        fixture.group.truncateFrom(2);
        fixture.group.leadReady(3);
        assertEquals(0, commit(Batches.plain("b"), 0).appended().baseOffset());
    }

    @Test
    void rejectedProposalIsNeverReported() {
        fixture.group.rejectProposals(RejectReason.DISK_FULL);
        submit(Batches.plain("a"), 0, new WritePipeline());
        assertEquals(
                ErrorReason.THROTTLED, append(Batches.plain("b"), 0).failure().reason());
    }

    @Test
    void deposedLeaderReportsNoEndOffset() {
        fixture.group.confirmsReads(false);
        Produced ahead = append(Batches.plain("a"), 5);
        fixture.group.follow(2, 3);
        assertEquals(ErrorReason.NOT_LEADER, ahead.failure().reason());
    }

    @Test
    void retryReturnsTheOriginalAcrossTerms() {
        append(Batches.of(7, 0, 0, 2), 0);
        fixture.group.follow(2, 3);
        fixture.group.lead(3);
        Produced ofTail = commit(Batches.of(7, 0, 0, 2), 0);
        commit(Batches.plain("a"), 2);
        for (Produced retry : List.of(ofTail, append(Batches.of(7, 0, 0, 2), 0))) {
            assertTrue(retry.appended().duplicate());
            assertEquals(0, retry.appended().baseOffset());
        }
    }

    @Test
    void rejectedWriteLeavesItsSequenceToTheNextAndIsNoRetryOfIt() {
        commit(Batches.plain("a"), 0);
        assertMismatch(1, append(Batches.of(7, 0, 0, 1), 0));
        Produced next = append(Batches.of(7, 0, 0, 1), 1);
        for (int copy = 0; copy < 2; copy++) {
            assertEquals(
                    ErrorReason.OUT_OF_ORDER_SEQUENCE,
                    commit(Batches.of(7, 0, 0, 1), 0).failure().reason());
        }
        assertFalse(next.appended().duplicate());
    }

    @Test
    void noMismatchIfAnotherAttemptSucceedsDuringTheRead() {
        fixture.group.confirmsReads(false);
        Produced early = append(Batches.of(7, 0, 0, 1), 1);
        commit(Batches.plain("a"), 0);
        commit(Batches.of(7, 0, 0, 1), 1);
        fixture.group.tick(fixture.clock);
        fixture.group.acknowledgeHeartbeat();
        assertEquals(ErrorReason.THROTTLED, early.failure().reason());
    }

    @Test
    void laterWriteOfThePipelineDoesNotOvertakeAMismatch() {
        WritePipeline pipeline = new WritePipeline();
        append(Batches.plain("a"), 0);
        submit(Batches.plain("b"), 0, pipeline);
        Produced later = submit(Batches.plain("c"), 1, pipeline);
        fixture.group.run();
        assertEquals(ErrorReason.STREAM_PARTITION_FAILED, later.failure().reason());
    }

    @Test
    void storedRecordsOfAnAbortedTransactionCountButItsMarkerDoesNot() {
        commit(Batches.transactional(7, 0, 0), 0).appended();
        var _ = fixture.mark(7, 0, false);
        fixture.group.commitAll();
        fixture.group.storeTo(3);
        assertMismatch(1, append(Batches.plain("a"), 0));
        assertEquals(1, commit(Batches.plain("a"), 1).appended().baseOffset());
    }

    private static void assertMismatch(long endOffset, Produced produced) {
        assertEquals(ErrorReason.END_OFFSET_MISMATCH, produced.failure().reason());
        assertTrue(produced.failure().definitelyNotWritten());
        assertEquals(
                Map.of("end_offset", Long.toString(endOffset)),
                produced.failure().metadata());
    }

    private Produced commit(CheckedBatch batch, long expectedOffset) {
        Produced produced = append(batch, expectedOffset);
        fixture.group.commitAll();
        return produced;
    }

    private Produced append(CheckedBatch batch, long expectedOffset) {
        Produced produced = submit(batch, expectedOffset, new WritePipeline());
        fixture.group.run();
        return produced;
    }

    private Produced submit(CheckedBatch batch, long expectedOffset, WritePipeline pipeline) {
        Produced produced = new Produced();
        fixture.replica.produce(new ProduceWrite(
                batch,
                Acks.QUORUM,
                /* leaderEpoch= */ 0,
                fixture.clock.inMs(ReplicaFixture.TIMEOUT_MS),
                pipeline,
                /* resume= */ false,
                /* acceptsUnknownProducer= */ false,
                OptionalLong.of(expectedOffset),
                batch.isTransactional() ? fixture.coordinator.forWrite(fixture.replica) : null,
                FairShares.ANONYMOUS,
                produced));
        return produced;
    }
}
