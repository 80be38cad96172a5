package dev.balsa.broker.queue.api;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.peer.ForwardingCalls;
import dev.balsa.proto.internal.v1.AcquireRecordsRequest;
import dev.balsa.proto.internal.v1.AcquireRecordsResponse;
import dev.balsa.proto.internal.v1.AppendDeadLettersRequest;
import dev.balsa.proto.internal.v1.PauseMemberRequest;
import dev.balsa.proto.internal.v1.PauseMemberResponse;
import dev.balsa.proto.internal.v1.QueueDeliveryServiceGrpc;
import dev.balsa.proto.internal.v1.UndoDeliveriesRequest;
import dev.balsa.proto.internal.v1.WatchQueueRequest;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResponse;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.ReceiveResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Carries the records and acknowledgements of queues to other brokers. */
public record QueueDeliveryClient(String clusterId, ForwardingCalls channels)
        implements DeliveryPeers, LastDeliveries.Peers {
    /** Independent of the client's deadline: records in a late response can be given back, those in a lost one not. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final long WATCH_GRACE_MS = 2_000;

    @Override
    public CompletableFuture<ReceiveResponse> acquire(
            int brokerId, long queueId, OptionalInt partition, Demand demand) {
        AcquireRecordsRequest.Builder request = AcquireRecordsRequest.newBuilder()
                .setClusterId(clusterId)
                .setQueueId(queueId)
                .setMaxRecords(demand.maxRecords())
                .setMaxBytes(demand.maxBytes())
                .setLongPoll(demand.isLongPoll())
                .setConcurrent(demand.isConcurrent());
        partition.ifPresent(request::setPartition);
        return channels.fetches()
                .onBehalfOf(demand.context())
                .call(brokerId, QueueDeliveryServiceGrpc.getAcquireRecordsMethod(), request.build(), TIMEOUT_NANOS)
                .thenApply(AcquireRecordsResponse::getRecords);
    }

    @Override
    public CompletableFuture<?> watch(int brokerId, long queueId, int waitMs) {
        var request = WatchQueueRequest.newBuilder()
                .setClusterId(clusterId)
                .setQueueId(queueId)
                .setWaitMs(waitMs)
                .build();
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(waitMs + WATCH_GRACE_MS);
        return channels.fetches().call(brokerId, QueueDeliveryServiceGrpc.getWatchQueueMethod(), request, timeoutNanos);
    }

    @Override
    public CompletableFuture<Boolean> pause(int brokerId, MemberPause pause) {
        var request = PauseMemberRequest.newBuilder()
                .setClusterId(clusterId)
                .setGroup(pause.member().group())
                .setPrincipal(pause.member().principal())
                .setMemberId(pause.member().id())
                .setBrokerId(pause.brokerId())
                .setSequence(pause.sequence())
                .setPaused(pause.isPaused())
                .build();
        return channels.groups()
                .call(
                        brokerId,
                        QueueDeliveryServiceGrpc.getPauseMemberMethod(),
                        request,
                        MemberPause.LEASE.toNanos() / 2)
                .thenApply(PauseMemberResponse::getReady);
    }

    @Override
    public CompletableFuture<?> undo(int brokerId, long queueId, List<Delivery> deliveries) {
        var request = UndoDeliveriesRequest.newBuilder().setClusterId(clusterId).setQueueId(queueId);
        deliveries.forEach(
                delivery -> request.addDeliveries(delivery.toBuilder().clearRecord()));
        return channels.groups()
                .call(brokerId, QueueDeliveryServiceGrpc.getUndoDeliveriesMethod(), request.build(), TIMEOUT_NANOS);
    }

    @Override
    public CompletableFuture<AcknowledgeResponse> acknowledge(
            RequestContext context, int brokerId, AcknowledgeRequest request, long timeoutNanos) {
        return channels.groups()
                .onBehalfOf(context)
                .call(brokerId, QueueServiceGrpc.getAcknowledgeMethod(), request, timeoutNanos);
    }

    @Override
    public CompletableFuture<?> appendDeadLetters(
            int brokerId, DeadLetterWriter.Origin origin, PartitionId target, ByteBuffer batch, int allowanceBytes) {
        var request = AppendDeadLettersRequest.newBuilder()
                .setClusterId(clusterId)
                .setTarget(CommonMessages.target(target))
                .setBatch(UnsafeByteOperations.unsafeWrap(batch))
                .setAllowanceBytes(allowanceBytes)
                .setGroup(origin.group())
                .setSourceTopic(origin.topic())
                .build();
        return channels.requests()
                .call(brokerId, QueueDeliveryServiceGrpc.getAppendDeadLettersMethod(), request, TIMEOUT_NANOS);
    }
}
