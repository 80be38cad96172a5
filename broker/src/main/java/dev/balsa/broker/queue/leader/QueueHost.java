package dev.balsa.broker.queue.leader;

import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.partition.fetch.ReadPath;
import dev.balsa.broker.queue.state.QueueSection;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a replica that its queues use.
 *
 * @param hasTotals false while another replica may have counted records that this one has not
 * @param decoders decompresses batches; may reject tasks
 */
record QueueHost(
        RaftGroup group,
        UUID topicId,
        PartitionId partition,
        PartitionLeadership leadership,
        ReadPath reads,
        QueueSection committed,
        BooleanSupplier hasTotals,
        MonotonicClock clock,
        Executor decoders,
        RetentionDependencies retention,
        QueueFeature shared,
        RareBranches branches) {
    private static final long BARRIER_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Nullable
    QueuePolicy policy(long queueId) {
        return shared.policies().find(topicId, partition.partition(), queueId);
    }

    List<QueuePolicy> policies() {
        return shared.policies().of(topicId, partition.partition());
    }

    /** Reports on the event loop whether the metadata has every change that was acknowledged before this call. */
    void confirmMetadata(Consumer<Boolean> done) {
        var _ = retention.metadataBarrier().get().thenAccept(isCurrent -> group.execute(() -> done.accept(isCurrent)));
    }

    /** Runs {@code confirmed} once a majority has confirmed this leader, or else fails the call. */
    void confirmLeadership(CompletableFuture<?> call, Runnable confirmed) {
        reads.awaitBarrier(
                clock.nanos() + BARRIER_NANOS, confirmed, failure -> call.completeExceptionally(failure.toException()));
    }

    Failure unknownQueue() {
        return Failure.of(
                ErrorReason.UNKNOWN_GROUP,
                "the leader of " + partition + " does not know this queue; see `balsa queue list`");
    }
}
