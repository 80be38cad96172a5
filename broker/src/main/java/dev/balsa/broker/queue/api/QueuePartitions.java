package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.queue.leader.QueueStats;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.QueuePartition;
import dev.balsa.proto.v1.QueueReset;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes and resets queues at their partition leaders. Each method returns one message per target, in order, which
 * may hold an error. The caller authorizes the request. Thread-safe and non-blocking.
 */
public final class QueuePartitions {
    /** @param offset the new start offset of a reset */
    public record Target(long queueId, int partition, long offset) {}

    /** Calls the same methods on another broker, which does not forward them. */
    public interface Leaders {
        CompletableFuture<List<QueuePartition>> describe(
                int brokerId, List<Target> targets, boolean isLinearizable, long timeoutNanos);

        CompletableFuture<List<QueueReset>> reset(
                int brokerId, List<Target> targets, boolean validateOnly, long timeoutNanos);
    }

    private final MetadataSource metadata;
    private final PartitionRouter router;
    private final ScheduledExecutorService timer;
    private final @Nullable Leaders leaders;

    /** @param leaders null to serve only the partitions that this broker leads */
    public QueuePartitions(
            MetadataSource metadata,
            PartitionRouter router,
            ScheduledExecutorService timer,
            @Nullable Leaders leaders) {
        this.metadata = metadata;
        this.router = router;
        this.timer = timer;
        this.leaders = leaders;
    }

    /** @param isLinearizable false leaves quiescent partitions asleep */
    public CompletableFuture<List<QueuePartition>> describe(
            List<Target> targets, boolean isLinearizable, long timeoutNanos) {
        Map<RaftGroupId, CompletableFuture<Map<Long, QueueStats>>> samples = new HashMap<>();
        return fanOut(
                targets,
                timeoutNanos,
                (target, replica) -> isLinearizable
                        ? replica.queues().describe(target.queueId())
                        : samples.computeIfAbsent(replica.group(), _ -> sample(replica))
                                .thenCompose(all -> Optional.ofNullable(all.get(target.queueId()))
                                        .map(CompletableFuture::completedFuture)
                                        .orElseGet(() -> Futures.failed(
                                                Failures.noLeader("the partition's leader is changing")))),
                leaders == null
                        ? null
                        : (id, part, nanos) -> results(leaders.describe(id, part, isLinearizable, nanos)),
                QueuePartitions::description,
                (target, error) -> QueuePartition.newBuilder()
                        .setPartition(target.partition())
                        .setError(error)
                        .build());
    }

    private static CompletableFuture<Map<Long, QueueStats>> sample(PartitionReplica replica) {
        return replica.queues()
                .stats()
                .thenApply(all -> all.stream().collect(Collectors.toMap(QueueStats::queueId, stats -> stats)));
    }

    public CompletableFuture<List<QueueReset>> reset(List<Target> targets, boolean validateOnly, long timeoutNanos) {
        return fanOut(
                targets,
                timeoutNanos,
                (target, replica) -> replica.queues().reset(target.queueId(), target.offset(), validateOnly),
                leaders == null ? null : (id, part, nanos) -> results(leaders.reset(id, part, validateOnly, nanos)),
                (target, moved) -> QueueReset.newBuilder()
                        .setPartition(target.partition())
                        .setOldStartOffset(moved.oldStartOffset())
                        .setNewStartOffset(moved.newStartOffset())
                        .build(),
                (target, error) -> QueueReset.newBuilder()
                        .setPartition(target.partition())
                        .setError(error)
                        .build());
    }

    private <V, M> CompletableFuture<List<M>> fanOut(
            List<Target> targets,
            long timeoutNanos,
            BiFunction<Target, PartitionReplica, CompletableFuture<V>> local,
            @Nullable Forwarding<List<Target>, M> forwarding,
            BiFunction<Target, V, M> toMessage,
            BiFunction<Target, PartitionError, M> toError) {
        List<CompletableFuture<V>> calls = new ArrayList<>();
        CompletableFuture<List<Result<M>>> all =
                router.fanOut(targets, this::route, forwarding, timeoutNanos, (target, replica, onValue, onFailure) -> {
                    calls.add(local.apply(target, replica));
                    var _ = calls.getLast().whenComplete((value, thrown) -> {
                        if (thrown == null) {
                            onValue.accept(toMessage.apply(target, value));
                        } else {
                            onFailure.accept(Futures.failure(thrown));
                        }
                    });
                });
        Future<?> timeout = timer.schedule(() -> abandon(calls), timeoutNanos, TimeUnit.NANOSECONDS);
        return all.thenApply(results -> {
            timeout.cancel(false);
            List<M> messages = new ArrayList<>();
            for (Target target : targets) {
                results.get(messages.size())
                        .match(messages::add, CommonMessages.into(error -> messages.add(toError.apply(target, error))));
            }
            return messages;
        });
    }

    private static void abandon(List<? extends CompletableFuture<?>> calls) {
        FailureException timeout = Failure.of(
                        ErrorReason.COMMIT_TIMEOUT, "the partition did not respond in time; see `balsa cluster health`")
                .toException();
        calls.forEach(call -> call.completeExceptionally(timeout));
    }

    private PartitionRouter.Target route(Target target) {
        MetadataImage image = metadata.image();
        QueueImage queue = image.queues().get(target.queueId());
        return queue == null
                ? new PartitionRouter.Target.Unavailable(
                        Failures.noLeader("the queue has just been created or deleted"))
                : router.route(new PartitionId(image.topicOf(queue).name(), target.partition()));
    }

    private static <M> CompletableFuture<List<Result<M>>> results(CompletableFuture<List<M>> messages) {
        return messages.thenApply(
                all -> all.stream().<Result<M>>map(Result.Ok::new).toList());
    }

    private static QueuePartition description(Target target, QueueStats stats) {
        return QueuePartition.newBuilder()
                .setPartition(target.partition())
                .setStartOffset(stats.startOffset())
                .setEndOffset(stats.endOffset())
                .setLeaderEpoch(stats.leaderEpoch())
                .setProblem(stats.problem())
                .setCounts(QueueCounts.newBuilder()
                        .setBacklog(stats.backlog())
                        .setLocked(stats.locked())
                        .setDelayed(stats.delayed())
                        .setBlocked(stats.blocked())
                        .setDeadLettering(stats.deadLettering())
                        .setOldestAgeMs(stats.oldestAgeMs())
                        .setAccepted(stats.accepted())
                        .setDeadLettered(stats.deadLettered())
                        .setDropped(stats.dropped())
                        .setExpired(stats.expired())
                        .setRedelivered(stats.redelivered()))
                .build();
    }
}
