package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.api.group.OffsetApi;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.peer.Forwarder;
import dev.balsa.broker.peer.protocol.CommonMessages;
import dev.balsa.broker.peer.protocol.GrpcErrors;
import dev.balsa.proto.v1.DeleteGroupRequest;
import dev.balsa.proto.v1.DeleteGroupResponse;
import dev.balsa.proto.v1.DescribeGroupRequest;
import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.FindCoordinatorResponse;
import dev.balsa.proto.v1.GetGroupLagRequest;
import dev.balsa.proto.v1.GetGroupLagResponse;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.LeaveGroupRequest;
import dev.balsa.proto.v1.LeaveGroupResponse;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListGroupsResponse;
import io.grpc.stub.StreamObserver;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Adapts {@link GroupApi} to gRPC, and forwards requests to the group's coordinator. */
final class GroupService extends GroupServiceGrpc.GroupServiceImplBase {
    private final BrokerIdentity identity;
    private final GroupApi api;
    private final OffsetApi offsets;
    private final Forwarder forwarder;

    GroupService(BrokerIdentity identity, GroupApi api, OffsetApi offsets, Forwarder forwarder) {
        this.identity = identity;
        this.api = api;
        this.offsets = offsets;
        this.forwarder = forwarder;
    }

    @Override
    public void findCoordinator(FindCoordinatorRequest request, StreamObserver<FindCoordinatorResponse> observer) {
        GrpcCall.serve(
                observer,
                call -> api.findCoordinator(call, request.getGroup())
                        .thenApply(coordinator -> FindCoordinatorResponse.newBuilder()
                                .setCoordinator(GrpcErrors.toHint(coordinator.leader()))
                                .setPartition(coordinator.partition())
                                .setClusterId(identity.clusterId())
                                .build()));
    }

    @Override
    public void groupHeartbeat(GroupHeartbeatRequest request, StreamObserver<GroupHeartbeatResponse> observer) {
        GrpcCall.serve(observer, call -> {
            identity.checkCluster(request.getClusterId());
            GroupRequest.Heartbeat heartbeat =
                    GroupMessages.heartbeat(request, call.clientHost(), api.visibleTopicNames(call));
            long timeoutMs = GroupApi.heartbeatTimeoutMs(request.getMaxWaitMs());
            return api.heartbeat(call, heartbeat, request.getMaxWaitMs(), request.getSerializedSize())
                    .thenCompose(member -> Futures.attempt(() -> CompletableFuture.completedFuture(
                            GroupMessages.heartbeat(member, api.visibleTopicNames(call)))))
                    .exceptionallyCompose(error -> forwarder.followRedirect(
                            error,
                            GroupServiceGrpc.getGroupHeartbeatMethod(),
                            request,
                            call,
                            call.timeoutNanos(timeoutMs)));
        });
    }

    @Override
    public void leaveGroup(LeaveGroupRequest request, StreamObserver<LeaveGroupResponse> observer) {
        GrpcCall.serve(observer, forwarder, GroupServiceGrpc.getLeaveGroupMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            GroupRequest.Leave leave = new GroupRequest.Leave(
                    request.getGroup(),
                    request.getMemberId(),
                    request.getMemberEpoch(),
                    request.getKeepPartitions(),
                    request.getCause());
            return api.leave(call, leave, request.getSerializedSize())
                    .thenApply(_ -> LeaveGroupResponse.getDefaultInstance());
        });
    }

    @Override
    public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> observer) {
        Set<GroupApi.State> states = EnumSet.allOf(GroupApi.State.class);
        if (request.getStatesCount() > 0) {
            states.removeIf(state -> !request.getStatesList().contains(CommonMessages.state(state)));
        }
        GroupApi.ListQuery query = new GroupApi.ListQuery(states, request.getPageSize(), request.getPageToken());
        GrpcCall.serve(
                observer, call -> api.list(call, query, request.getNoForward()).thenApply(GroupMessages::page));
    }

    @Override
    public void describeGroup(DescribeGroupRequest request, StreamObserver<DescribeGroupResponse> observer) {
        GrpcCall.serve(
                observer,
                forwarder,
                GroupServiceGrpc.getDescribeGroupMethod(),
                request,
                call -> api.describe(call, request.getGroup())
                        .thenApply(group ->
                                GroupMessages.description(group, request.getIncludeHistory(), api::topicName)));
    }

    @Override
    public void getGroupLag(GetGroupLagRequest request, StreamObserver<GetGroupLagResponse> observer) {
        GrpcCall.serve(
                observer,
                forwarder,
                GroupServiceGrpc.getGetGroupLagMethod(),
                request,
                call -> offsets.lag(call, request.getGroup(), request.getTopicsList())
                        .thenApply(lag -> GroupMessages.lag(request.getGroup(), lag)));
    }

    @Override
    public void deleteGroup(DeleteGroupRequest request, StreamObserver<DeleteGroupResponse> observer) {
        GrpcCall.serve(observer, forwarder, GroupServiceGrpc.getDeleteGroupMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.delete(call, request.getGroup()).thenApply(_ -> DeleteGroupResponse.getDefaultInstance());
        });
    }
}
