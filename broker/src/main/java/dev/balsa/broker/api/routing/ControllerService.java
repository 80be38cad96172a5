package dev.balsa.broker.api.routing;

import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.proto.internal.v1.AddQueueRequest;
import dev.balsa.proto.internal.v1.AddQueueResponse;
import dev.balsa.proto.internal.v1.AllocateProducerIdsRequest;
import dev.balsa.proto.internal.v1.AllocateProducerIdsResponse;
import dev.balsa.proto.internal.v1.AutoCreateTopicRequest;
import dev.balsa.proto.internal.v1.AutoCreateTopicResponse;
import dev.balsa.proto.internal.v1.BrokerHeartbeatRequest;
import dev.balsa.proto.internal.v1.BrokerHeartbeatResponse;
import dev.balsa.proto.internal.v1.ControllerServiceGrpc;
import dev.balsa.proto.internal.v1.CreateInternalTopicRequest;
import dev.balsa.proto.internal.v1.CreateInternalTopicResponse;
import dev.balsa.proto.internal.v1.ReadMetadataVersionRequest;
import dev.balsa.proto.internal.v1.ReadMetadataVersionResponse;
import dev.balsa.proto.internal.v1.RegisterBrokerRequest;
import dev.balsa.proto.internal.v1.RegisterBrokerResponse;
import dev.balsa.proto.internal.v1.RemoveQueuesRequest;
import dev.balsa.proto.internal.v1.RemoveQueuesResponse;
import dev.balsa.proto.internal.v1.ReportReplicasRequest;
import dev.balsa.proto.internal.v1.ReportReplicasResponse;
import io.grpc.stub.StreamObserver;

/** Serves broker requests to the active controller. Must be bound to the peer listener only. */
public final class ControllerService extends ControllerServiceGrpc.ControllerServiceImplBase {
    private final ControllerHandler handler;

    public ControllerService(ControllerHandler handler) {
        this.handler = handler;
    }

    @Override
    public void registerBroker(RegisterBrokerRequest request, StreamObserver<RegisterBrokerResponse> observer) {
        UnaryCalls.respond(observer, handler.register(request, UnaryCalls.timeoutNanos()));
    }

    @Override
    public void brokerHeartbeat(BrokerHeartbeatRequest request, StreamObserver<BrokerHeartbeatResponse> observer) {
        UnaryCalls.respond(observer, handler.heartbeat(request));
    }

    @Override
    public void allocateProducerIds(
            AllocateProducerIdsRequest request, StreamObserver<AllocateProducerIdsResponse> observer) {
        UnaryCalls.respond(observer, handler.allocateProducerIds(request, UnaryCalls.timeoutNanos()));
    }

    @Override
    public void reportReplicas(ReportReplicasRequest request, StreamObserver<ReportReplicasResponse> observer) {
        UnaryCalls.respond(observer, handler.reportReplicas(request, UnaryCalls.timeoutNanos()));
    }

    @Override
    public void createInternalTopic(
            CreateInternalTopicRequest request, StreamObserver<CreateInternalTopicResponse> observer) {
        UnaryCalls.respond(observer, handler.createInternalTopic(request, UnaryCalls.timeoutNanos()));
    }

    @Override
    public void readMetadataVersion(
            ReadMetadataVersionRequest request, StreamObserver<ReadMetadataVersionResponse> observer) {
        UnaryCalls.respond(observer, handler.readMetadataVersion(request, UnaryCalls.timeoutNanos()));
    }

    @Override
    public void addQueue(AddQueueRequest request, StreamObserver<AddQueueResponse> observer) {
        UnaryCalls.respond(observer, handler.addQueue(request, UnaryCalls.timeoutNanos()));
    }

    @Override
    public void removeQueues(RemoveQueuesRequest request, StreamObserver<RemoveQueuesResponse> observer) {
        UnaryCalls.respond(observer, handler.removeQueues(request, UnaryCalls.timeoutNanos()));
    }

    @Override
    public void autoCreateTopic(AutoCreateTopicRequest request, StreamObserver<AutoCreateTopicResponse> observer) {
        UnaryCalls.respond(observer, handler.autoCreateTopic(request, UnaryCalls.timeoutNanos()));
    }
}
