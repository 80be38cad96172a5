package dev.balsa.broker.peer;

import dev.balsa.broker.queue.api.QueuePartitions;
import dev.balsa.proto.internal.v1.DescribeQueuePartitionsRequest;
import dev.balsa.proto.internal.v1.DescribeQueuePartitionsResponse;
import dev.balsa.proto.internal.v1.QueueAdminPeerServiceGrpc;
import dev.balsa.proto.internal.v1.QueueAdminTarget;
import dev.balsa.proto.internal.v1.ResetQueuePartitionsRequest;
import dev.balsa.proto.internal.v1.ResetQueuePartitionsResponse;
import dev.balsa.proto.v1.QueuePartition;
import dev.balsa.proto.v1.QueueReset;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Describes and resets queues at other partition leaders. */
public record QueueAdminClient(BrokerChannels peers) implements QueuePartitions.Leaders {
    @Override
    public CompletableFuture<List<QueuePartition>> describe(
            int brokerId, List<QueuePartitions.Target> targets, boolean isLinearizable, long timeoutNanos) {
        var request = DescribeQueuePartitionsRequest.newBuilder()
                .addAllTargets(messages(targets))
                .setLinearizable(isLinearizable)
                .build();
        return peers.call(brokerId, QueueAdminPeerServiceGrpc.getDescribeQueuePartitionsMethod(), request, timeoutNanos)
                .thenApply(DescribeQueuePartitionsResponse::getPartitionsList);
    }

    @Override
    public CompletableFuture<List<QueueReset>> reset(
            int brokerId, List<QueuePartitions.Target> targets, boolean validateOnly, long timeoutNanos) {
        var request = ResetQueuePartitionsRequest.newBuilder()
                .addAllTargets(messages(targets))
                .setValidateOnly(validateOnly)
                .build();
        return peers.call(brokerId, QueueAdminPeerServiceGrpc.getResetQueuePartitionsMethod(), request, timeoutNanos)
                .thenApply(ResetQueuePartitionsResponse::getPartitionsList);
    }

    private static List<QueueAdminTarget> messages(List<QueuePartitions.Target> targets) {
        return targets.stream()
                .map(target -> QueueAdminTarget.newBuilder()
                        .setQueueId(target.queueId())
                        .setPartition(target.partition())
                        .setOffset(target.offset())
                        .build())
                .toList();
    }
}
