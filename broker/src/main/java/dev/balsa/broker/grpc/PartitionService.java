package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.peer.Forwarder;
import dev.balsa.broker.peer.protocol.CommonMessages;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.DeleteRecordsResponse;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.ReassignPartitionResponse;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import dev.balsa.proto.v1.TransferLeadershipResponse;
import io.grpc.stub.StreamObserver;
import java.util.OptionalInt;

/** Adapts the partition requests of {@link AdminApi} to gRPC, and forwards them to the leader or controller. */
final class PartitionService extends PartitionServiceGrpc.PartitionServiceImplBase {
    private final BrokerIdentity identity;
    private final AdminApi api;
    private final MetadataMessages messages;
    private final Forwarder forwarder;

    PartitionService(BrokerIdentity identity, AdminApi api, MetadataMessages messages, Forwarder forwarder) {
        this.identity = identity;
        this.api = api;
        this.messages = messages;
        this.forwarder = forwarder;
    }

    @Override
    public void transferLeadership(
            TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> observer) {
        GrpcCall.serve(observer, forwarder, PartitionServiceGrpc.getTransferLeadershipMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            OptionalInt toBroker = request.hasToBroker() ? OptionalInt.of(request.getToBroker()) : OptionalInt.empty();
            return api.transferLeadership(call, CommonMessages.partition(request.getTarget()), toBroker)
                    .thenApply(epoch -> TransferLeadershipResponse.newBuilder()
                            .setLeaderEpoch(epoch)
                            .build());
        });
    }

    @Override
    public void deleteRecords(DeleteRecordsRequest request, StreamObserver<DeleteRecordsResponse> observer) {
        GrpcCall.serve(observer, forwarder, PartitionServiceGrpc.getDeleteRecordsMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.deleteRecords(call, CommonMessages.partition(request.getTarget()), request.getBeforeOffset())
                    .thenApply(offset -> DeleteRecordsResponse.newBuilder()
                            .setLogStartOffset(offset)
                            .build());
        });
    }

    @Override
    public void reassignPartition(
            ReassignPartitionRequest request, StreamObserver<ReassignPartitionResponse> observer) {
        GrpcCall.serve(observer, forwarder, PartitionServiceGrpc.getReassignPartitionMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            var command = new ControllerCommand.ReassignPartition(
                    request.getTarget().getTopic(),
                    request.getTarget().getPartition(),
                    request.getReplicasList(),
                    request.getValidateOnly());
            return api.reassignPartition(call, command)
                    .thenApply(partition -> ReassignPartitionResponse.newBuilder()
                            .setPartition(messages.partition(partition))
                            .build());
        });
    }
}
