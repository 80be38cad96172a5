package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.api.group.OffsetApi;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.proto.v1.DeleteGroupRequest;
import dev.balsa.proto.v1.DeleteGroupResponse;
import dev.balsa.proto.v1.DescribeGroupRequest;
import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.FindCoordinatorResponse;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.LeaveGroupRequest;
import dev.balsa.proto.v1.LeaveGroupResponse;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;

/** Adapts {@link GroupApi} to gRPC, and forwards requests to the group's coordinator. */
final class GroupService implements BindableService {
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
    public ServerServiceDefinition bindService() {
        return new ServiceBuilder(GroupServiceGrpc.getServiceDescriptor(), identity)
                .add(GroupServiceGrpc.getFindCoordinatorMethod(), this::findCoordinator)
                .add(GroupServiceGrpc.getGroupHeartbeatMethod(), this::groupHeartbeat)
                .add(GroupServiceGrpc.getLeaveGroupMethod(), forwarder, this::leaveGroup)
                .add(GroupServiceGrpc.getListGroupsMethod(), api::list)
                .add(GroupServiceGrpc.getDescribeGroupMethod(), forwarder, this::describeGroup)
                .add(GroupServiceGrpc.getGetGroupLagMethod(), forwarder, offsets::lag)
                .add(GroupServiceGrpc.getDeleteGroupMethod(), forwarder, this::deleteGroup)
                .build();
    }

    private CompletableFuture<FindCoordinatorResponse> findCoordinator(
            RequestContext call, FindCoordinatorRequest request) {
        return api.findCoordinator(call, request.getGroup())
                .thenApply(coordinator -> FindCoordinatorResponse.newBuilder()
                        .setCoordinator(CommonMessages.toHint(coordinator.leader()))
                        .setPartition(coordinator.partition())
                        .setClusterId(identity.clusterId())
                        .build());
    }

    private CompletableFuture<GroupHeartbeatResponse> groupHeartbeat(RequestContext call, GroupHeartbeatRequest request)
            throws FailureException {
        GroupRequest.Heartbeat heartbeat =
                GroupMessages.heartbeat(request, call.clientHost(), api.visibleTopicNames(call));
        long timeoutMs = GroupApi.heartbeatTimeoutMs(request.getMaxWaitMs());
        return api.heartbeat(call, heartbeat, request.getMaxWaitMs(), request.getSerializedSize())
                .thenCompose(member -> Futures.of(() -> GroupMessages.heartbeat(member, api.visibleTopicNames(call))))
                .exceptionallyCompose(error -> forwarder.followRedirect(
                        error,
                        GroupServiceGrpc.getGroupHeartbeatMethod(),
                        request,
                        call,
                        call.timeoutNanos(timeoutMs)));
    }

    private CompletableFuture<LeaveGroupResponse> leaveGroup(RequestContext call, LeaveGroupRequest request) {
        GroupRequest.Leave leave = new GroupRequest.Leave(
                request.getGroup(),
                request.getMemberId(),
                request.getMemberEpoch(),
                request.getKeepPartitions(),
                request.getCause());
        return api.leave(call, leave, request.getSerializedSize())
                .thenApply(_ -> LeaveGroupResponse.getDefaultInstance());
    }

    private CompletableFuture<DescribeGroupResponse> describeGroup(RequestContext call, DescribeGroupRequest request) {
        return api.describe(call, request.getGroup())
                .thenApply(group -> GroupMessages.description(group, request.getIncludeHistory(), api::topicName));
    }

    private CompletableFuture<DeleteGroupResponse> deleteGroup(RequestContext call, DeleteGroupRequest request) {
        return api.delete(call, request.getGroup()).thenApply(_ -> DeleteGroupResponse.getDefaultInstance());
    }
}
