package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.Produced;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.testing.Copy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The produce queue is bounded and ordered, and no batch overtakes a failed one in the same pipeline. */
class QueueingTest {
    private static final int KIB = 1 << 10;

    /** Limits: 8 KiB queued, 4 KiB uncommitted, 2 KiB per proposal. */
    private static final PartitionSettings SMALL = Copy.of(PartitionSettings.DEFAULT)
            .with(PartitionSettings::maxQueuedBytes, 8 * KIB)
            .with(PartitionSettings::maxUncommittedBytes, 4 * KIB)
            .with(PartitionSettings::maxProposalBytes, 2 * KIB)
            .with(PartitionSettings::maxOpenTransactions, 10)
            .with(PartitionSettings::producerExpiryMs, 1_000_000)
            .with(PartitionSettings::maxFetchWaiters, 5)
            .with(PartitionSettings::saveEveryEntries, 100)
            .with(PartitionSettings::saveEveryNanos, 10)
            .build();

    private final ReplicaFixture fixture = new ReplicaFixture(SMALL);

    @Test
    void batchesQueueAtUncommittedLimit() {
        fixture.group.leadReady(1);
        List<Produced> all = submit(8);
        fixture.group.run();
        // Four 1 KiB batches in two proposals reach the uncommitted limit; the rest wait.
        assertEquals(2, fixture.group.proposals());
        assertEquals(5, fixture.group.entries().size());
        fixture.group.commitAll();
        assertEquals(9, fixture.group.entries().size());
        fixture.group.commitAll();
        assertEquals(
                List.of(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L),
                all.stream().map(each -> each.appended().baseOffset()).toList());
    }

    @Test
    void fullQueueThrottles() {
        fixture.group.leadReady(1);
        List<Produced> all = submit(20);
        fixture.group.run();
        long throttled = all.stream().filter(Produced::isDone).count();
        assertEquals(12, throttled);
        assertTrue(all.stream()
                .filter(Produced::isDone)
                .allMatch(each -> each.failure().reason() == ErrorReason.THROTTLED
                        && each.failure().definitelyNotWritten()
                        && each.failure().retryAfterMs() > 0));
    }

    @Test
    void throttledBatchFailsPipelineAfterEarlierBatches() {
        fixture.group.leadReady(1);
        WritePipeline pipeline = new WritePipeline();
        submit(5);
        Produced before = fixture.submit(Batches.large(KIB), Acks.QUORUM, pipeline, false);
        submit(5);
        Produced throttled = fixture.submit(Batches.large(KIB), Acks.QUORUM, pipeline, false);
        fixture.group.run();
        assertFalse(throttled.isDone());
        fixture.group.commitAll();
        fixture.group.commitAll();
        fixture.group.commitAll();
        assertEquals(5, before.appended().baseOffset());
        assertEquals(ErrorReason.THROTTLED, throttled.failure().reason());
    }

    @Test
    void queuedBatchThatRunsOutOfTimeIsDefinitelyNotWritten() {
        fixture.group.leadReady(1);
        List<Produced> all = submit(8);
        fixture.group.run();
        fixture.clock.advanceMs(ReplicaFixture.TIMEOUT_MS);
        fixture.group.tick(fixture.clock);
        assertEquals(ErrorReason.COMMIT_TIMEOUT, all.getFirst().failure().reason());
        Failure queued = all.getLast().failure();
        assertTrue(queued.definitelyNotWritten());
        fixture.group.commitAll();
        assertEquals(5, fixture.group.entries().size());
    }

    @Test
    void oneBatchAlwaysFits() {
        fixture.group.leadReady(1);
        Produced large = fixture.produce(Batches.large(4 * KIB - 100), Acks.QUORUM);
        fixture.group.commitAll();
        assertEquals(0, large.appended().baseOffset());
    }

    @Test
    void failedPipelineRejectsBatchesUntilResumed() {
        fixture.group.leadReady(1);
        WritePipeline pipeline = new WritePipeline();
        fixture.group.rejectProposals(RejectReason.OVERLOADED);
        Produced first = fixture.submit(Batches.plain("a"), Acks.QUORUM, pipeline, false);
        fixture.group.run();
        fixture.group.rejectProposals(null);
        Produced second = fixture.produce(Batches.plain("b"), Acks.QUORUM, pipeline, false);
        assertEquals(ErrorReason.THROTTLED, first.failure().reason());
        assertEquals(ErrorReason.STREAM_PARTITION_FAILED, second.failure().reason());
        assertTrue(second.failure().definitelyNotWritten());
        Produced retry = fixture.produce(Batches.plain("a"), Acks.QUORUM, pipeline, true);
        Produced next = fixture.produce(Batches.plain("b"), Acks.QUORUM, pipeline, false);
        fixture.group.commitAll();
        assertEquals(
                List.of(0L, 1L),
                List.of(retry.appended().baseOffset(), next.appended().baseOffset()));
    }

    /** The second batch is submitted before the first one fails. */
    @Test
    void pipelineIsCheckedOnDequeue() {
        fixture.group.leadReady(1);
        fixture.group.confirmsReads(true);
        WritePipeline pipeline = new WritePipeline();
        Produced first = fixture.submit(Batches.of(7, 0, 5, 1), Acks.QUORUM, pipeline, false);
        Produced second = fixture.submit(Batches.plain("b"), Acks.QUORUM, pipeline, false);
        Produced other = fixture.submit(Batches.plain("c"), Acks.QUORUM, new WritePipeline(), false);
        fixture.group.run();
        fixture.group.commitAll();
        assertEquals(ErrorReason.UNKNOWN_PRODUCER, first.failure().reason());
        assertEquals(ErrorReason.STREAM_PARTITION_FAILED, second.failure().reason());
        assertEquals(0, other.appended().baseOffset());
    }

    @Test
    void validationErrorFailsPipelineInOrder() {
        fixture.group.leadReady(1);
        WritePipeline pipeline = new WritePipeline();
        Produced before = fixture.submit(Batches.plain("a"), Acks.QUORUM, pipeline, false);
        Produced corrupt = new Produced();
        fixture.replica.reject(
                pipeline, Failure.of(ErrorReason.CORRUPT_BATCH, "for the test"), fixture.clock.inMs(100), corrupt);
        Produced after = fixture.submit(Batches.plain("c"), Acks.QUORUM, pipeline, false);
        assertFalse(pipeline.isFailed());
        fixture.group.run();
        fixture.group.commitAll();
        assertEquals(0, before.appended().baseOffset());
        assertEquals(ErrorReason.CORRUPT_BATCH, corrupt.failure().reason());
        assertEquals(ErrorReason.STREAM_PARTITION_FAILED, after.failure().reason());
    }

    @Test
    void pipelineStaysFailedAfterReelection() {
        fixture.group.leadReady(1);
        WritePipeline pipeline = new WritePipeline();
        Produced lost = fixture.produce(Batches.plain("a"), Acks.QUORUM, pipeline, false);
        fixture.group.follow(2, 3);
        fixture.group.leadReady(3);
        Produced next = fixture.produce(Batches.plain("b"), Acks.QUORUM, pipeline, false);
        assertEquals(ErrorReason.LEADERSHIP_LOST, lost.failure().reason());
        assertEquals(ErrorReason.STREAM_PARTITION_FAILED, next.failure().reason());
    }

    private List<Produced> submit(int count) {
        List<Produced> all = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            all.add(fixture.submit(Batches.large(KIB), Acks.QUORUM, new WritePipeline(), false));
        }
        return all;
    }
}
