package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.api.admin.ElectionApi;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.ControllerCommand.Resizing;
import dev.balsa.broker.error.FailureException;
import dev.balsa.proto.v1.CancelReassignmentRequest;
import dev.balsa.proto.v1.CancelReassignmentResponse;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.DeleteRecordsResponse;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.ReassignPartitionResponse;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import dev.balsa.proto.v1.TransferLeadershipResponse;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/** Adapts the partition requests of {@link AdminApi} to gRPC, and forwards them to the leader or controller. */
final class PartitionService implements BindableService {
    private final BrokerIdentity identity;
    private final AdminApi api;
    private final ElectionApi elections;
    private final MetadataMessages messages;
    private final Forwarder forwarder;

    PartitionService(
            BrokerIdentity identity,
            AdminApi api,
            ElectionApi elections,
            MetadataMessages messages,
            Forwarder forwarder) {
        this.identity = identity;
        this.api = api;
        this.elections = elections;
        this.messages = messages;
        this.forwarder = forwarder;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return new ServiceBuilder(PartitionServiceGrpc.getServiceDescriptor(), identity)
                .add(PartitionServiceGrpc.getTransferLeadershipMethod(), forwarder, this::transferLeadership)
                .add(PartitionServiceGrpc.getDeleteRecordsMethod(), forwarder, this::deleteRecords)
                .add(PartitionServiceGrpc.getReassignPartitionMethod(), forwarder, this::reassignPartition)
                .add(PartitionServiceGrpc.getCancelReassignmentMethod(), forwarder, this::cancelReassignment)
                .add(PartitionServiceGrpc.getElectLeadersMethod(), forwarder, elections::electPreferred)
                .build();
    }

    private CompletableFuture<TransferLeadershipResponse> transferLeadership(
            RequestContext call, TransferLeadershipRequest request) {
        OptionalInt toBroker = request.hasToBroker() ? OptionalInt.of(request.getToBroker()) : OptionalInt.empty();
        return api.transferLeadership(call, CommonMessages.partition(request.getTarget()), toBroker)
                .thenApply(epoch -> TransferLeadershipResponse.newBuilder()
                        .setLeaderEpoch(epoch)
                        .build());
    }

    private CompletableFuture<DeleteRecordsResponse> deleteRecords(RequestContext call, DeleteRecordsRequest request)
            throws FailureException {
        return api.deleteRecords(
                        call,
                        CommonMessages.partition(request.getTarget()),
                        GroupMessages.topicId(request.getMirrorTopicId()),
                        request.getBeforeOffset())
                .thenApply(offset -> DeleteRecordsResponse.newBuilder()
                        .setLogStartOffset(offset)
                        .build());
    }

    private CompletableFuture<ReassignPartitionResponse> reassignPartition(
            RequestContext call, ReassignPartitionRequest request) throws FailureException {
        var command = new ControllerCommand.ReassignPartition(
                request.getTarget().getTopic(),
                request.getTarget().getPartition(),
                request.getReplicasList(),
                request.getValidateOnly(),
                request.getKeepReplicationFactor() ? Resizing.FORBIDDEN : Resizing.PERMANENT,
                request.getAllowDownBrokers());
        return api.reassignPartition(call, command)
                .thenApply(partition -> ReassignPartitionResponse.newBuilder()
                        .setPartition(messages.partition(partition))
                        .build());
    }

    private CompletableFuture<CancelReassignmentResponse> cancelReassignment(
            RequestContext call, CancelReassignmentRequest request) {
        return api.cancelReassignment(call, CommonMessages.partition(request.getTarget()))
                .thenApply(partition -> CancelReassignmentResponse.newBuilder()
                        .setPartition(messages.partition(partition))
                        .build());
    }
}
