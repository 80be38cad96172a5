package dev.balsa.broker.queue.api;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.DataPathHandlers;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.peer.ForwardingCalls;
import dev.balsa.common.net.ByteStrings;
import dev.balsa.proto.internal.v1.AcquireRecordsRequest;
import dev.balsa.proto.internal.v1.AcquireRecordsResponse;
import dev.balsa.proto.internal.v1.AppendDeadLettersRequest;
import dev.balsa.proto.internal.v1.AppendDeadLettersResponse;
import dev.balsa.proto.internal.v1.PauseMemberRequest;
import dev.balsa.proto.internal.v1.PauseMemberResponse;
import dev.balsa.proto.internal.v1.QueueDeliveryServiceGrpc;
import dev.balsa.proto.internal.v1.UndoDeliveriesRequest;
import dev.balsa.proto.internal.v1.UndoDeliveriesResponse;
import dev.balsa.proto.internal.v1.WatchQueueRequest;
import dev.balsa.proto.internal.v1.WatchQueueResponse;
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

/**
 * Carries the records, acknowledgements, dead-letter records and pauses of queues between brokers. Every call ends
 * within a bounded time. Thread-safe and non-blocking.
 */
public record DeliveryPeers(ForwardingCalls peers) implements LastDeliveries.Peers {
    /** Independent of the client's deadline: records in a late response can be given back, those in a lost one not. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final long WATCH_GRACE_MS = 2_000;

    /** Serves the calls of other brokers. Acknowledgements arrive as forwarded client requests instead. */
    public void serve(DataPathHandlers handlers, QueueApi api, ShareFetchApi shareFetch, DeadLetterWriter deadLetters) {
        handlers.addDataPath(
                QueueDeliveryServiceGrpc.getAcquireRecordsMethod(),
                /* returnsRecords= */ true,
                (call, request) -> {
                    var partition =
                            request.hasPartition() ? OptionalInt.of(request.getPartition()) : OptionalInt.empty();
                    var demand = new Demand(
                            call,
                            request.getMaxRecords(),
                            request.getMaxBytes(),
                            request.getLongPoll(),
                            request.getConcurrent());
                    return api.acquireForPeer(request.getQueueId(), partition, demand)
                            .thenApply(records -> AcquireRecordsResponse.newBuilder()
                                    .setRecords(records)
                                    .build());
                });
        handlers.addDataPath(
                QueueDeliveryServiceGrpc.getWatchQueueMethod(),
                /* returnsRecords= */ false,
                (call, request) -> api.watchForPeer(call, request.getQueueId(), request.getWaitMs())
                        .thenApply(_ -> WatchQueueResponse.getDefaultInstance()));
        handlers.addDataPath(
                QueueDeliveryServiceGrpc.getUndoDeliveriesMethod(),
                /* returnsRecords= */ false,
                (_, request) -> api.undoForPeer(request.getQueueId(), request.getDeliveriesList())
                        .thenApply(_ -> UndoDeliveriesResponse.getDefaultInstance()));
        handlers.addDataPath(
                QueueDeliveryServiceGrpc.getAppendDeadLettersMethod(),
                /* returnsRecords= */ false,
                (_, request) -> {
                    var origin = new DeadLetterWriter.Origin(request.getGroup(), request.getSourceTopic());
                    PartitionId target = CommonMessages.partition(request.getTarget());
                    return deadLetters
                            .append(origin, target, ByteStrings.view(request.getBatch()), request.getAllowanceBytes())
                            .thenApply(_ -> AppendDeadLettersResponse.getDefaultInstance());
                });
        handlers.addDataPath(
                QueueDeliveryServiceGrpc.getPauseMemberMethod(),
                /* returnsRecords= */ false,
                (_, request) -> {
                    var member = new ShareMember(request.getGroup(), request.getPrincipal(), request.getMemberId());
                    return shareFetch
                            .pauseForPeer(new MemberPause(
                                    member, request.getBrokerId(), request.getSequence(), request.getPaused()))
                            .thenApply(isReady -> PauseMemberResponse.newBuilder()
                                    .setReady(isReady)
                                    .build());
                });
    }

    /** @param partition empty for any that the broker leads */
    CompletableFuture<ReceiveResponse> acquire(int brokerId, long queueId, OptionalInt partition, Demand demand) {
        AcquireRecordsRequest.Builder request = AcquireRecordsRequest.newBuilder()
                .setQueueId(queueId)
                .setMaxRecords(demand.maxRecords())
                .setMaxBytes(demand.maxBytes())
                .setLongPoll(demand.isLongPoll())
                .setConcurrent(demand.isConcurrent());
        partition.ifPresent(request::setPartition);
        return peers.fetches()
                .onBehalfOf(demand.context())
                .call(brokerId, QueueDeliveryServiceGrpc.getAcquireRecordsMethod(), request.build(), TIMEOUT_NANOS)
                .thenApply(AcquireRecordsResponse::getRecords);
    }

    /** Cancelling the future ends the wait. */
    CompletableFuture<?> watch(int brokerId, long queueId, int waitMs) {
        var request = WatchQueueRequest.newBuilder()
                .setQueueId(queueId)
                .setWaitMs(waitMs)
                .build();
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(waitMs + WATCH_GRACE_MS);
        return peers.fetches().call(brokerId, QueueDeliveryServiceGrpc.getWatchQueueMethod(), request, timeoutNanos);
    }

    @Override
    public CompletableFuture<Boolean> pause(int brokerId, MemberPause pause) {
        var request = PauseMemberRequest.newBuilder()
                .setGroup(pause.member().group())
                .setPrincipal(pause.member().principal())
                .setMemberId(pause.member().id())
                .setBrokerId(pause.brokerId())
                .setSequence(pause.sequence())
                .setPaused(pause.isPaused())
                .build();
        return peers.groups()
                .call(
                        brokerId,
                        QueueDeliveryServiceGrpc.getPauseMemberMethod(),
                        request,
                        MemberPause.LEASE.toNanos() / 2)
                .thenApply(PauseMemberResponse::getReady);
    }

    CompletableFuture<?> undo(int brokerId, long queueId, List<Delivery> deliveries) {
        var request = UndoDeliveriesRequest.newBuilder().setQueueId(queueId);
        deliveries.forEach(
                delivery -> request.addDeliveries(delivery.toBuilder().clearRecord()));
        return peers.groups()
                .call(brokerId, QueueDeliveryServiceGrpc.getUndoDeliveriesMethod(), request.build(), TIMEOUT_NANOS);
    }

    CompletableFuture<AcknowledgeResponse> acknowledge(
            RequestContext context, int brokerId, AcknowledgeRequest request, long timeoutNanos) {
        return peers.groups()
                .onBehalfOf(context)
                .call(brokerId, QueueServiceGrpc.getAcknowledgeMethod(), request, timeoutNanos);
    }

    CompletableFuture<?> appendDeadLetters(
            int brokerId, DeadLetterWriter.Origin origin, PartitionId target, ByteBuffer batch, int allowanceBytes) {
        var request = AppendDeadLettersRequest.newBuilder()
                .setTarget(CommonMessages.target(target))
                .setBatch(UnsafeByteOperations.unsafeWrap(batch))
                .setAllowanceBytes(allowanceBytes)
                .setGroup(origin.group())
                .setSourceTopic(origin.topic())
                .build();
        return peers.requests()
                .call(brokerId, QueueDeliveryServiceGrpc.getAppendDeadLettersMethod(), request, TIMEOUT_NANOS);
    }
}
