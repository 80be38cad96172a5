package dev.balsa.broker.rpc;

import dev.balsa.broker.cluster.recovery.ClusterRecovery;
import dev.balsa.broker.cluster.recovery.LostGroup;
import dev.balsa.broker.cluster.recovery.RecoveryOutcome;
import dev.balsa.broker.cluster.recovery.RecoveryStep;
import dev.balsa.broker.cluster.recovery.Survivor;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.routing.KnownLeaders;
import dev.balsa.proto.v1.GetFeaturesRequest;
import dev.balsa.proto.v1.GetFeaturesResponse;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import dev.balsa.proto.v1.RecoverClusterRequest;
import dev.balsa.proto.v1.RecoverClusterResponse;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.UpgradeFeaturesRequest;
import dev.balsa.proto.v1.UpgradeFeaturesResponse;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Serves feature level and recovery requests, forwarding them at most once over the peer network. */
public final class MaintenanceService extends MaintenanceServiceGrpc.MaintenanceServiceImplBase {
    private static final long CONTROLLER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final ClusterRecovery recovery;
    private final Controller controller;
    private final KnownLeaders leaders;
    private final MonotonicClock clock;
    private final @Nullable MaintenanceClient peers;

    /** @param peers null to never forward */
    public MaintenanceService(
            ClusterRecovery recovery,
            Controller controller,
            KnownLeaders leaders,
            MonotonicClock clock,
            @Nullable MaintenanceClient peers) {
        this.recovery = recovery;
        this.controller = controller;
        this.leaders = leaders;
        this.clock = clock;
        this.peers = peers;
    }

    /** Returns the service for the peer listener, whose requests have been forwarded already. */
    public MaintenanceService forPeers() {
        return new MaintenanceService(recovery, controller, leaders, clock, null);
    }

    @Override
    public void getFeatures(GetFeaturesRequest request, StreamObserver<GetFeaturesResponse> observer) {
        Answers.give(
                observer,
                atController(
                        MaintenanceServiceGrpc.getGetFeaturesMethod(),
                        request,
                        deadline -> controller.read(deadline).thenApply(MaintenanceService::features)));
    }

    @Override
    public void upgradeFeatures(UpgradeFeaturesRequest request, StreamObserver<UpgradeFeaturesResponse> observer) {
        ControllerCommand command = new ControllerCommand.RaiseFeatureLevel(request.getLevel());
        Answers.give(
                observer,
                atController(
                        MaintenanceServiceGrpc.getUpgradeFeaturesMethod(),
                        request,
                        deadline -> controller
                                .submit(command, deadline)
                                .thenApply(_ -> UpgradeFeaturesResponse.getDefaultInstance())));
    }

    @Override
    public void recoverCluster(RecoverClusterRequest request, StreamObserver<RecoverClusterResponse> observer) {
        Answers.give(
                observer,
                recovery.recover(request.getExecute(), Set.copyOf(request.getLostBrokersList()))
                        .thenCompose(outcome -> switch (outcome) {
                            case RecoveryOutcome.Progress progress ->
                                CompletableFuture.completedFuture(response(progress));
                            case RecoveryOutcome.Redirect redirect -> forward(redirect.brokerId(), request);
                        }));
    }

    private CompletableFuture<RecoverClusterResponse> forward(int brokerId, RecoverClusterRequest request) {
        return peers != null
                ? peers.forward(brokerId, MaintenanceServiceGrpc.getRecoverClusterMethod(), request)
                : CompletableFuture.failedFuture(Failure.of(
                                ErrorReason.NO_LEADER,
                                "broker " + brokerId + " has newer metadata; send the request there")
                        .toException());
    }

    private <Q, R> CompletableFuture<R> atController(
            MethodDescriptor<Q, R> method, Q request, LongFunction<CompletableFuture<R>> local) {
        LeaderAddress leader = leaders.leader(GroupId.METADATA);
        return peers != null && controller.leadingTerm() == 0 && leader.isKnown()
                ? peers.forward(leader.leaderId(), method, request)
                : local.apply(clock.nanos() + CONTROLLER_TIMEOUT_NANOS);
    }

    private static GetFeaturesResponse features(MetadataImage image) {
        GetFeaturesResponse.Builder response = GetFeaturesResponse.newBuilder().setLevel(image.featureLevel());
        for (BrokerRegistration broker : image.brokers().values()) {
            if (!image.fenced().contains(broker.replicaId())) {
                response.addBrokersBuilder()
                        .setBrokerId(broker.id())
                        .setMinLevel(broker.features().min())
                        .setMaxLevel(broker.features().max());
            }
        }
        return response.build();
    }

    private static RecoverClusterResponse response(RecoveryOutcome.Progress progress) {
        RecoverClusterResponse.Builder response = RecoverClusterResponse.newBuilder()
                .setComplete(progress.complete())
                .addAllUnreachableBrokers(progress.unreachableBrokers());
        for (LostGroup group : progress.groups()) {
            Survivor source = group.source();
            response.addPartitionsBuilder()
                    .setTarget(TopicPartition.newBuilder()
                            .setTopic(group.partition().topic())
                            .setPartition(group.partition().partition()))
                    .addAllLostVoters(group.lostVoters())
                    .setSourceBroker(source == null ? -1 : source.id().brokerId())
                    .setEndOffset(source == null ? 0 : source.endOffset())
                    .setBlockedBy(group.step() instanceof RecoveryStep.Blocked(String reason) ? reason : "");
        }
        return response.build();
    }
}
