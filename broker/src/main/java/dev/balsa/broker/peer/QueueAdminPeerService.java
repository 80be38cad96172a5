package dev.balsa.broker.peer;

import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.queue.api.QueuePartitions;
import dev.balsa.proto.internal.v1.DescribeQueuePartitionsRequest;
import dev.balsa.proto.internal.v1.DescribeQueuePartitionsResponse;
import dev.balsa.proto.internal.v1.QueueAdminPeerServiceGrpc;
import dev.balsa.proto.internal.v1.QueueAdminTarget;
import dev.balsa.proto.internal.v1.ResetQueuePartitionsRequest;
import dev.balsa.proto.internal.v1.ResetQueuePartitionsResponse;
import io.grpc.stub.StreamObserver;
import java.util.List;

/** Serves {@link QueueAdminClient}. Must be bound to the peer listener only. */
public final class QueueAdminPeerService extends QueueAdminPeerServiceGrpc.QueueAdminPeerServiceImplBase {
    private final QueuePartitions partitions;

    public QueueAdminPeerService(QueuePartitions partitions) {
        this.partitions = partitions;
    }

    @Override
    public void describeQueuePartitions(
            DescribeQueuePartitionsRequest request, StreamObserver<DescribeQueuePartitionsResponse> observer) {
        UnaryCalls.respond(
                observer,
                partitions
                        .describe(
                                targets(request.getTargetsList()), request.getLinearizable(), UnaryCalls.timeoutNanos())
                        .thenApply(results -> DescribeQueuePartitionsResponse.newBuilder()
                                .addAllPartitions(results)
                                .build()));
    }

    @Override
    public void resetQueuePartitions(
            ResetQueuePartitionsRequest request, StreamObserver<ResetQueuePartitionsResponse> observer) {
        UnaryCalls.respond(
                observer,
                partitions
                        .reset(targets(request.getTargetsList()), request.getValidateOnly(), UnaryCalls.timeoutNanos())
                        .thenApply(results -> ResetQueuePartitionsResponse.newBuilder()
                                .addAllPartitions(results)
                                .build()));
    }

    private static List<QueuePartitions.Target> targets(List<QueueAdminTarget> messages) {
        return messages.stream()
                .map(target ->
                        new QueuePartitions.Target(target.getQueueId(), target.getPartition(), target.getOffset()))
                .toList();
    }
}
