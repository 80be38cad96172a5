package dev.balsa.client.fake;

import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.FindCoordinatorResponse;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.LeaveGroupRequest;
import dev.balsa.proto.v1.LeaveGroupResponse;
import dev.balsa.proto.v1.Reason;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/** A fake group service. Long-polled heartbeats recheck the state every few milliseconds. */
final class FakeGroupService extends GroupServiceGrpc.GroupServiceImplBase {
    private static final long POLL_INTERVAL_MS = 2;

    private final FakeBroker broker;
    private final FakeCluster cluster;

    FakeGroupService(FakeBroker broker, FakeCluster cluster) {
        this.broker = broker;
        this.cluster = cluster;
    }

    static StatusRuntimeException rejection(Reason reason, @Nullable String leader) {
        Metadata trailers = new Metadata();
        trailers.put(
                Metadata.Key.of("balsa-reason", Metadata.ASCII_STRING_MARSHALLER),
                reason.name().substring("REASON_".length()));
        if (leader != null) {
            trailers.put(Metadata.Key.of("balsa-leader", Metadata.ASCII_STRING_MARSHALLER), leader);
        }
        return Status.FAILED_PRECONDITION.withDescription("fake " + reason).asRuntimeException(trailers);
    }

    /** Null if this broker coordinates the group. */
    static @Nullable StatusRuntimeException notCoordinator(FakeBroker broker, FakeCluster cluster) {
        FakeGroup group = cluster.group();
        return broker.id() == group.coordinatorId
                ? null
                : rejection(
                        Reason.REASON_NOT_COORDINATOR,
                        group.coordinatorId + "@" + cluster.endpoint(group.coordinatorId) + ";epoch="
                                + group.coordinatorEpoch);
    }

    @Override
    public void findCoordinator(FindCoordinatorRequest request, StreamObserver<FindCoordinatorResponse> observer) {
        synchronized (cluster) {
            if (request.getGroup().length() > 249) {
                observer.onError(rejection(Reason.REASON_INVALID_GROUP_ID, null));
                return;
            }
            FakeGroup group = cluster.group();
            broker.respond(
                    observer,
                    FindCoordinatorResponse.newBuilder()
                            .setClusterId(cluster.clusterId())
                            .setCoordinator(LeaderHint.newBuilder()
                                    .setLeaderId(group.coordinatorId)
                                    .setEndpoint(cluster.endpoint(group.coordinatorId))
                                    .setLeaderEpoch(group.coordinatorEpoch))
                            .build());
        }
    }

    @Override
    public void groupHeartbeat(GroupHeartbeatRequest request, StreamObserver<GroupHeartbeatResponse> observer) {
        long deadlineNanos = System.nanoTime() + request.getMaxWaitMs() * 1_000_000L;
        synchronized (cluster) {
            try {
                GroupHeartbeatResponse response = heartbeat(request);
                while (response.getMemberEpoch() == request.getMemberEpoch()
                        && System.nanoTime() < deadlineNanos
                        && broker.isRunning()) {
                    cluster.wait(POLL_INTERVAL_MS);
                    response = state(request);
                }
                if (cluster.group().heartbeatsToEvict > 0) {
                    cluster.group().heartbeatsToEvict--;
                    throw rejection(Reason.REASON_THROTTLED, null);
                }
                if (!cluster.group().silent) {
                    broker.respond(observer, response);
                }
            } catch (StatusRuntimeException e) {
                if (!broker.isFrozen()) {
                    observer.onError(e);
                }
            } catch (InterruptedException e) {
                observer.onError(Status.CANCELLED.asRuntimeException());
            }
        }
    }

    private GroupHeartbeatResponse heartbeat(GroupHeartbeatRequest request) {
        FakeGroup group = cluster.group();
        Reason rejected = group.joinError;
        if (request.getMemberEpoch() == 0 && rejected != null) {
            throw rejection(rejected, null);
        }
        if (request.getMemberEpoch() == 0) {
            StatusRuntimeException notCoordinator = notCoordinator(broker, cluster);
            if (notCoordinator != null) {
                throw notCoordinator;
            }
            return group.response(group.join(request));
        }
        GroupHeartbeatResponse state = state(request);
        FakeGroup.Member member = group.member(request.getMemberId());
        if (member != null && request.hasSubscription()) {
            group.subscribe(member, request);
        }
        if (member != null && request.hasOwned()) {
            group.confirm(member, request.getMemberEpoch());
        }
        return member == null ? state : group.response(member);
    }

    private GroupHeartbeatResponse state(GroupHeartbeatRequest request) {
        StatusRuntimeException notCoordinator = notCoordinator(broker, cluster);
        if (notCoordinator != null) {
            throw notCoordinator;
        }
        FakeGroup.Member member = cluster.group().member(request.getMemberId());
        if (member == null) {
            throw rejection(
                    cluster.group().isFenced(request.getMemberId())
                            ? Reason.REASON_FENCED_INSTANCE_ID
                            : Reason.REASON_UNKNOWN_MEMBER,
                    null);
        }
        return cluster.group().response(member);
    }

    @Override
    public void leaveGroup(LeaveGroupRequest request, StreamObserver<LeaveGroupResponse> observer) {
        synchronized (cluster) {
            StatusRuntimeException notCoordinator = notCoordinator(broker, cluster);
            if (notCoordinator != null) {
                observer.onError(notCoordinator);
                return;
            }
            cluster.group().leave(request.getMemberId(), request.getCause(), request.getKeepPartitions());
            broker.respond(observer, LeaveGroupResponse.getDefaultInstance());
        }
    }
}
