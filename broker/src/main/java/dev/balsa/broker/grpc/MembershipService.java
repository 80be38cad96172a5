package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.admin.MembershipApi;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.peer.Forwarder;
import dev.balsa.broker.peer.protocol.CommonMessages;
import dev.balsa.proto.v1.AddControllerRequest;
import dev.balsa.proto.v1.AddControllerResponse;
import dev.balsa.proto.v1.CancelMovesRequest;
import dev.balsa.proto.v1.CancelMovesResponse;
import dev.balsa.proto.v1.ChangeReplicationFactorRequest;
import dev.balsa.proto.v1.ChangeReplicationFactorResponse;
import dev.balsa.proto.v1.CheckStopRequest;
import dev.balsa.proto.v1.CheckStopResponse;
import dev.balsa.proto.v1.DecommissionBrokerRequest;
import dev.balsa.proto.v1.DecommissionBrokerResponse;
import dev.balsa.proto.v1.DrainBrokerRequest;
import dev.balsa.proto.v1.DrainBrokerResponse;
import dev.balsa.proto.v1.GetMembershipRequest;
import dev.balsa.proto.v1.GetMembershipResponse;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.MembershipStatus;
import dev.balsa.proto.v1.RebalanceRequest;
import dev.balsa.proto.v1.RebalanceResponse;
import dev.balsa.proto.v1.RemoveControllerRequest;
import dev.balsa.proto.v1.RemoveControllerResponse;
import dev.balsa.proto.v1.UndrainBrokerRequest;
import dev.balsa.proto.v1.UndrainBrokerResponse;
import io.grpc.stub.StreamObserver;
import java.util.OptionalLong;

/** Adapts {@link MembershipApi} to gRPC, and forwards requests to the active controller. */
final class MembershipService extends MembershipServiceGrpc.MembershipServiceImplBase {

    /** Keeps a response below 3 MiB, even with the longest topic names. */
    private static final int MAX_LISTED_MOVES = 5_000;

    private final BrokerIdentity identity;
    private final MembershipApi api;
    private final Forwarder forwarder;

    MembershipService(BrokerIdentity identity, MembershipApi api, Forwarder forwarder) {
        this.identity = identity;
        this.api = api;
        this.forwarder = forwarder;
    }

    @Override
    public void checkStop(CheckStopRequest request, StreamObserver<CheckStopResponse> observer) {
        GrpcCall.serve(observer, call -> {
            identity.checkCluster(request.getClusterId());
            return api.checkStop(call, request.getBrokerIdsList())
                    .thenApply(atRisk -> CheckStopResponse.newBuilder()
                            .addAllAtRisk(
                                    atRisk.stream().map(CommonMessages::target).toList())
                            .build());
        });
    }

    @Override
    public void getMembership(GetMembershipRequest request, StreamObserver<GetMembershipResponse> observer) {
        GrpcCall.serve(observer, forwarder, MembershipServiceGrpc.getGetMembershipMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.describe(call, request.getIncludeProgress())
                    .thenApply(status -> GetMembershipResponse.newBuilder()
                            .setStatus(message(status))
                            .build());
        });
    }

    @Override
    public void drainBroker(DrainBrokerRequest request, StreamObserver<DrainBrokerResponse> observer) {
        GrpcCall.serve(observer, forwarder, MembershipServiceGrpc.getDrainBrokerMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.drain(call, request.getBrokerId(), request.getForce())
                    .thenApply(status -> DrainBrokerResponse.newBuilder()
                            .setStatus(message(status))
                            .build());
        });
    }

    @Override
    public void undrainBroker(UndrainBrokerRequest request, StreamObserver<UndrainBrokerResponse> observer) {
        GrpcCall.serve(observer, forwarder, MembershipServiceGrpc.getUndrainBrokerMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.undrain(call, request.getBrokerId())
                    .thenApply(status -> UndrainBrokerResponse.newBuilder()
                            .setStatus(message(status))
                            .build());
        });
    }

    @Override
    public void decommissionBroker(
            DecommissionBrokerRequest request, StreamObserver<DecommissionBrokerResponse> observer) {
        GrpcCall.serve(observer, forwarder, MembershipServiceGrpc.getDecommissionBrokerMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            OptionalLong throttle = request.hasThrottleBytesPerSecond()
                    ? OptionalLong.of(request.getThrottleBytesPerSecond())
                    : OptionalLong.empty();
            return api.decommission(call, request.getBrokerId(), throttle, request.getValidateOnly())
                    .thenApply(status -> DecommissionBrokerResponse.newBuilder()
                            .setStatus(message(status))
                            .build());
        });
    }

    @Override
    public void addController(AddControllerRequest request, StreamObserver<AddControllerResponse> observer) {
        GrpcCall.serve(observer, forwarder, MembershipServiceGrpc.getAddControllerMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.addController(call, request.getBrokerId())
                    .thenApply(status -> AddControllerResponse.newBuilder()
                            .setStatus(message(status))
                            .build());
        });
    }

    @Override
    public void removeController(RemoveControllerRequest request, StreamObserver<RemoveControllerResponse> observer) {
        GrpcCall.serve(observer, forwarder, MembershipServiceGrpc.getRemoveControllerMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.removeController(call, request.getBrokerId())
                    .thenApply(status -> RemoveControllerResponse.newBuilder()
                            .setStatus(message(status))
                            .build());
        });
    }

    @Override
    public void rebalance(RebalanceRequest request, StreamObserver<RebalanceResponse> observer) {
        GrpcCall.serve(observer, forwarder, MembershipServiceGrpc.getRebalanceMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            OptionalLong throttle = request.hasThrottleBytesPerSecond()
                    ? OptionalLong.of(request.getThrottleBytesPerSecond())
                    : OptionalLong.empty();
            return api.rebalance(call, throttle, request.getValidateOnly())
                    .thenApply(status -> RebalanceResponse.newBuilder()
                            .setStatus(message(status))
                            .build());
        });
    }

    @Override
    public void changeReplicationFactor(
            ChangeReplicationFactorRequest request, StreamObserver<ChangeReplicationFactorResponse> observer) {
        GrpcCall.serve(observer, forwarder, MembershipServiceGrpc.getChangeReplicationFactorMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            OptionalLong throttle = request.hasThrottleBytesPerSecond()
                    ? OptionalLong.of(request.getThrottleBytesPerSecond())
                    : OptionalLong.empty();
            return api.changeReplicationFactor(
                            call,
                            request.getTopic(),
                            request.getReplicationFactor(),
                            throttle,
                            request.getValidateOnly())
                    .thenApply(status -> ChangeReplicationFactorResponse.newBuilder()
                            .setStatus(message(status))
                            .build());
        });
    }

    @Override
    public void cancelMoves(CancelMovesRequest request, StreamObserver<CancelMovesResponse> observer) {
        GrpcCall.serve(observer, forwarder, MembershipServiceGrpc.getCancelMovesMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.cancelMoves(call)
                    .thenApply(status -> CancelMovesResponse.newBuilder()
                            .setStatus(message(status))
                            .build());
        });
    }

    private static MembershipStatus message(MembershipApi.Status status) {
        ClusterMembership goals = status.goals();
        MembershipStatus.Builder message = MembershipStatus.newBuilder()
                .addAllControllers(status.controllers())
                .addAllControllerVoters(status.voters())
                .addAllDrainedBrokers(goals.brokersIn(BrokerState.DRAINED))
                .addAllDecommissioningBrokers(goals.brokersIn(BrokerState.DECOMMISSIONING))
                .addAllDownBrokers(status.down())
                .setRebalancing(goals.rebalancing())
                .putAllReplicationFactors(status.replicationFactors())
                .setThrottleBytesPerSecond(goals.throttleBytesPerSecond())
                .setRemainingMoves(status.moves().size());
        status.moves().stream()
                .limit(MAX_LISTED_MOVES)
                .forEach(move -> message.addMovesBuilder()
                        .setTarget(CommonMessages.target(move.partition()))
                        .addAllReplicas(move.from())
                        .addAllTargetReplicas(move.to())
                        .setStarted(move.started())
                        .setPercentCopied(status.percentCopied().getOrDefault(move.partition(), -1)));
        return message.build();
    }
}
