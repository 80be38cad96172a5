package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.broker.queue.leader.PartitionQueues;
import dev.balsa.broker.queue.leader.QueueStats;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.DescribeQueuePartitionsRequest;
import dev.balsa.proto.internal.v1.DescribeQueuePartitionsResponse;
import dev.balsa.proto.internal.v1.QueueAdminPeerServiceGrpc;
import dev.balsa.proto.internal.v1.QueueAdminTarget;
import dev.balsa.proto.internal.v1.ResetQueuePartitionsRequest;
import dev.balsa.proto.internal.v1.ResetQueuePartitionsResponse;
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
    private final MetadataSource metadata;
    private final PartitionRouter router;
    private final ScheduledExecutorService timer;
    private final PeerCalls peers;

    public QueuePartitions(
            MetadataSource metadata, PartitionRouter router, ScheduledExecutorService timer, PeerCalls peers) {
        this.metadata = metadata;
        this.router = router;
        this.timer = timer;
        this.peers = peers;
    }

    /** Serves other brokers, for the partitions that this one leads. */
    public void serve(PeerHandlers handlers) {
        handlers.add(
                QueueAdminPeerServiceGrpc.getDescribeQueuePartitionsMethod(),
                (call, request) -> describe(
                                request.getTargetsList(), request.getLinearizable(), call.timeoutNanos(), null)
                        .thenApply(results -> DescribeQueuePartitionsResponse.newBuilder()
                                .addAllPartitions(results)
                                .build()));
        handlers.add(
                QueueAdminPeerServiceGrpc.getResetQueuePartitionsMethod(),
                (call, request) -> reset(request.getTargetsList(), request.getValidateOnly(), call.timeoutNanos(), null)
                        .thenApply(results -> ResetQueuePartitionsResponse.newBuilder()
                                .addAllPartitions(results)
                                .build()));
    }

    /** @param offset the new start offset of a reset */
    static QueueAdminTarget target(long queueId, int partition, long offset) {
        return QueueAdminTarget.newBuilder()
                .setQueueId(queueId)
                .setPartition(partition)
                .setOffset(offset)
                .build();
    }

    /** @param isLinearizable false leaves quiescent partitions asleep */
    CompletableFuture<List<QueuePartition>> describe(
            List<QueueAdminTarget> targets, boolean isLinearizable, long timeoutNanos) {
        return describe(targets, isLinearizable, timeoutNanos, (leaderId, part, nanos) -> {
            var request = DescribeQueuePartitionsRequest.newBuilder()
                    .addAllTargets(part)
                    .setLinearizable(isLinearizable)
                    .build();
            return peers.call(leaderId, QueueAdminPeerServiceGrpc.getDescribeQueuePartitionsMethod(), request, nanos)
                    .thenApply(response -> results(response.getPartitionsList()));
        });
    }

    private CompletableFuture<List<QueuePartition>> describe(
            List<QueueAdminTarget> targets,
            boolean isLinearizable,
            long timeoutNanos,
            @Nullable Forwarding<List<QueueAdminTarget>, QueuePartition> forwarding) {
        Map<RaftGroupId, CompletableFuture<Map<Long, QueueStats>>> samples = new HashMap<>();
        return fanOut(
                targets,
                timeoutNanos,
                (target, replica) -> isLinearizable
                        ? PartitionQueues.of(replica).describe(target.getQueueId())
                        : samples.computeIfAbsent(replica.group(), _ -> sample(replica))
                                .thenCompose(all -> Optional.ofNullable(all.get(target.getQueueId()))
                                        .map(CompletableFuture::completedFuture)
                                        .orElseGet(() -> Futures.failed(
                                                Failures.noLeader("the partition's leader is changing")))),
                forwarding,
                QueuePartitions::description,
                (target, error) -> QueuePartition.newBuilder()
                        .setPartition(target.getPartition())
                        .setError(error)
                        .build());
    }

    private static CompletableFuture<Map<Long, QueueStats>> sample(PartitionReplica replica) {
        return PartitionQueues.of(replica)
                .stats()
                .thenApply(all -> all.stream().collect(Collectors.toMap(QueueStats::queueId, stats -> stats)));
    }

    CompletableFuture<List<QueueReset>> reset(List<QueueAdminTarget> targets, boolean validateOnly, long timeoutNanos) {
        return reset(targets, validateOnly, timeoutNanos, (leaderId, part, nanos) -> {
            var request = ResetQueuePartitionsRequest.newBuilder()
                    .addAllTargets(part)
                    .setValidateOnly(validateOnly)
                    .build();
            return peers.call(leaderId, QueueAdminPeerServiceGrpc.getResetQueuePartitionsMethod(), request, nanos)
                    .thenApply(response -> results(response.getPartitionsList()));
        });
    }

    private CompletableFuture<List<QueueReset>> reset(
            List<QueueAdminTarget> targets,
            boolean validateOnly,
            long timeoutNanos,
            @Nullable Forwarding<List<QueueAdminTarget>, QueueReset> forwarding) {
        return fanOut(
                targets,
                timeoutNanos,
                (target, replica) ->
                        PartitionQueues.of(replica).reset(target.getQueueId(), target.getOffset(), validateOnly),
                forwarding,
                (target, moved) -> QueueReset.newBuilder()
                        .setPartition(target.getPartition())
                        .setOldStartOffset(moved.oldStartOffset())
                        .setNewStartOffset(moved.newStartOffset())
                        .build(),
                (target, error) -> QueueReset.newBuilder()
                        .setPartition(target.getPartition())
                        .setError(error)
                        .build());
    }

    private <V, M> CompletableFuture<List<M>> fanOut(
            List<QueueAdminTarget> targets,
            long timeoutNanos,
            BiFunction<QueueAdminTarget, PartitionReplica, CompletableFuture<V>> local,
            @Nullable Forwarding<List<QueueAdminTarget>, M> forwarding,
            BiFunction<QueueAdminTarget, V, M> toMessage,
            BiFunction<QueueAdminTarget, PartitionError, M> toError) {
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
            for (QueueAdminTarget target : targets) {
                results.get(messages.size())
                        .match(messages::add, CommonMessages.into(error -> messages.add(toError.apply(target, error))));
            }
            return messages;
        });
    }

    private static void abandon(List<? extends CompletableFuture<?>> calls) {
        FailureException timeout = new FailureException(
                ErrorReason.COMMIT_TIMEOUT, "the partition did not respond in time; see `balsa cluster health`");
        calls.forEach(call -> call.completeExceptionally(timeout));
    }

    private PartitionRouter.Target route(QueueAdminTarget target) {
        MetadataImage image = metadata.image();
        QueueImage queue = image.queues().get(target.getQueueId());
        return queue == null
                ? new PartitionRouter.Target.Unavailable(
                        Failures.noLeader("the queue has just been created or deleted"))
                : router.route(new PartitionId(image.topicOf(queue).name(), target.getPartition()));
    }

    private static <M> List<Result<M>> results(List<M> messages) {
        return messages.stream().<Result<M>>map(Result.Ok::new).toList();
    }

    private static QueuePartition description(QueueAdminTarget target, QueueStats stats) {
        return QueuePartition.newBuilder()
                .setPartition(target.getPartition())
                .setStartOffset(stats.startOffset())
                .setEndOffset(stats.endOffset())
                .setLeaderEpoch(stats.leaderEpoch())
                .setProblem(stats.problem().orElse(""))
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
