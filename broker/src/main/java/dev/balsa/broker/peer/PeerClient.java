package dev.balsa.broker.peer;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.group.PartitionPositions;
import dev.balsa.broker.api.group.Peers;
import dev.balsa.broker.coordinator.group.decide.GroupType;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.internal.v1.FindGroupTypeRequest;
import dev.balsa.proto.internal.v1.GetPositionsRequest;
import dev.balsa.proto.internal.v1.GroupPeerServiceGrpc;
import dev.balsa.proto.internal.v1.Position;
import dev.balsa.proto.internal.v1.PositionQuery;
import dev.balsa.proto.internal.v1.PositionServiceGrpc;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.GetActivityRequest;
import dev.balsa.proto.v1.GetActivityResponse;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListGroupsResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import dev.balsa.proto.v1.TransferLeadershipResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Implements the application layer's queries to other brokers over gRPC.
 *
 * @param peers channels to peer listeners
 * @param coordinators channels to the client services of other brokers
 */
public record PeerClient(BrokerChannels peers, BrokerChannels coordinators) implements Peers {
    @Override
    public CompletableFuture<List<Result<PartitionPositions.Position>>> positions(
            int brokerId, List<PartitionPositions.Query> queries, long timeoutNanos) {
        GetPositionsRequest.Builder request = GetPositionsRequest.newBuilder();
        for (PartitionPositions.Query query : queries) {
            PositionQuery.Builder message =
                    PositionQuery.newBuilder().setTarget(CommonMessages.target(query.partition()));
            query.ageFromOffset().ifPresent(message::setAgeFromOffset);
            query.timestampMs().ifPresent(message::setTimestampMs);
            request.addQueries(message);
        }
        return peers.call(brokerId, PositionServiceGrpc.getGetPositionsMethod(), request.build(), timeoutNanos)
                .thenApply(response -> response.getPositionsList().stream()
                        .map(PeerClient::position)
                        .toList());
    }

    private static Result<PartitionPositions.Position> position(Position message) {
        return message.hasError()
                ? GrpcErrors.toResult(message.getError())
                : new Result.Ok<>(new PartitionPositions.Position(
                        message.getLogStartOffset(),
                        message.getHighWatermark(),
                        message.getAgeMs(),
                        message.getTimestampOffset()));
    }

    @Override
    public CompletableFuture<ListGroupsResponse> listGroups(
            RequestContext client, int brokerId, ListGroupsRequest query, long timeoutNanos) {
        ListGroupsRequest request = query.toBuilder().setNoForward(true).build();
        return coordinators
                .onBehalfOf(client)
                .call(brokerId, GroupServiceGrpc.getListGroupsMethod(), request, timeoutNanos);
    }

    @Override
    public CompletableFuture<GroupType> groupType(int brokerId, String group, long timeoutNanos) {
        var request = FindGroupTypeRequest.newBuilder().setGroup(group).build();
        return peers.call(brokerId, GroupPeerServiceGrpc.getFindGroupTypeMethod(), request, timeoutNanos)
                .thenApply(found -> found.getIsConsumerGroup()
                        ? GroupType.CONSUMER
                        : found.getHasShareMembers() ? GroupType.SHARE : GroupType.NONE);
    }

    @Override
    public CompletableFuture<Long> metadataVersion(int brokerId, long timeoutNanos) {
        // No topic has an empty name, which keeps the response small.
        GetMetadataRequest request =
                GetMetadataRequest.newBuilder().addTopics("").build();
        return coordinators
                .call(brokerId, MetadataServiceGrpc.getGetMetadataMethod(), request, timeoutNanos)
                .thenApply(GetMetadataResponse::getMetadataVersion);
    }

    /** Asks a leader to transfer its leadership, and returns the new leader epoch. */
    public CompletableFuture<Integer> transferLeadership(
            RequestContext client, int leaderId, PartitionId partition, int toBroker, long timeoutNanos) {
        TransferLeadershipRequest request = TransferLeadershipRequest.newBuilder()
                .setTarget(CommonMessages.target(partition))
                .setToBroker(toBroker)
                .setNoForward(true)
                .build();
        return coordinators
                .onBehalfOf(client)
                .call(leaderId, PartitionServiceGrpc.getTransferLeadershipMethod(), request, timeoutNanos)
                .thenApply(TransferLeadershipResponse::getLeaderEpoch);
    }

    @Override
    public CompletableFuture<GetActivityResponse> activity(
            RequestContext client, int brokerId, GetActivityRequest query, long timeoutNanos) {
        GetActivityRequest request = query.toBuilder().setNoForward(true).build();
        return coordinators
                .onBehalfOf(client)
                .call(brokerId, ClusterServiceGrpc.getGetActivityMethod(), request, timeoutNanos);
    }
}
