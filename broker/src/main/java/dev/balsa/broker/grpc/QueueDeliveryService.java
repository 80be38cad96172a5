package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.queue.api.DeadLetterWriter;
import dev.balsa.broker.queue.api.Demand;
import dev.balsa.broker.queue.api.MemberPause;
import dev.balsa.broker.queue.api.QueueApi;
import dev.balsa.broker.queue.api.ShareFetchApi;
import dev.balsa.broker.queue.api.ShareMember;
import dev.balsa.common.net.ByteStrings;
import dev.balsa.proto.internal.v1.AcquireRecordsResponse;
import dev.balsa.proto.internal.v1.AppendDeadLettersResponse;
import dev.balsa.proto.internal.v1.PauseMemberRequest;
import dev.balsa.proto.internal.v1.PauseMemberResponse;
import dev.balsa.proto.internal.v1.QueueDeliveryServiceGrpc;
import dev.balsa.proto.internal.v1.UndoDeliveriesResponse;
import dev.balsa.proto.internal.v1.WatchQueueResponse;
import io.grpc.ServerServiceDefinition;
import java.util.OptionalInt;

/** Serves the queue calls of other brokers. Like forwarded client calls, they have a principal and a memory account. */
public final class QueueDeliveryService {
    private QueueDeliveryService() {}

    /** Returns the service, for the peer listener only. */
    public static ServerServiceDefinition of(
            BrokerIdentity identity, QueueApi api, ShareFetchApi shareFetch, DeadLetterWriter deadLetters) {
        return new ServiceBuilder(QueueDeliveryServiceGrpc.getServiceDescriptor(), identity)
                .add(
                        QueueDeliveryServiceGrpc.getAcquireRecordsMethod(),
                        (call, request) -> api.acquireForPeer(
                                        request.getQueueId(),
                                        request.hasPartition()
                                                ? OptionalInt.of(request.getPartition())
                                                : OptionalInt.empty(),
                                        new Demand(
                                                call,
                                                request.getMaxRecords(),
                                                request.getMaxBytes(),
                                                request.getLongPoll(),
                                                request.getConcurrent()))
                                .thenApply(records -> AcquireRecordsResponse.newBuilder()
                                        .setRecords(records)
                                        .build()))
                .add(
                        QueueDeliveryServiceGrpc.getWatchQueueMethod(),
                        (call, request) -> api.watchForPeer(call, request.getQueueId(), request.getWaitMs())
                                .thenApply(_ -> WatchQueueResponse.getDefaultInstance()))
                .add(
                        QueueDeliveryServiceGrpc.getUndoDeliveriesMethod(),
                        (_, request) -> api.undoForPeer(request.getQueueId(), request.getDeliveriesList())
                                .thenApply(_ -> UndoDeliveriesResponse.getDefaultInstance()))
                .add(
                        QueueDeliveryServiceGrpc.getAppendDeadLettersMethod(),
                        (_, request) -> deadLetters
                                .append(
                                        new DeadLetterWriter.Origin(request.getGroup(), request.getSourceTopic()),
                                        CommonMessages.partition(request.getTarget()),
                                        ByteStrings.view(request.getBatch()),
                                        request.getAllowanceBytes())
                                .thenApply(_ -> AppendDeadLettersResponse.getDefaultInstance()))
                .add(
                        QueueDeliveryServiceGrpc.getPauseMemberMethod(),
                        (_, request) -> shareFetch
                                .pauseForPeer(pause(request))
                                .thenApply(isReady -> PauseMemberResponse.newBuilder()
                                        .setReady(isReady)
                                        .build()))
                .build();
    }

    private static MemberPause pause(PauseMemberRequest request) {
        return new MemberPause(
                new ShareMember(request.getGroup(), request.getPrincipal(), request.getMemberId()),
                request.getBrokerId(),
                request.getSequence(),
                request.getPaused());
    }
}
