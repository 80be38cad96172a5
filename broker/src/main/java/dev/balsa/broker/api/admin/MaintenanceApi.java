package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.cluster.recovery.ClusterRecovery;
import dev.balsa.broker.cluster.recovery.LostGroup;
import dev.balsa.broker.cluster.recovery.RecoveryOutcome;
import dev.balsa.broker.cluster.recovery.RecoveryStep;
import dev.balsa.broker.cluster.recovery.Survivor;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.GetFeaturesResponse;
import dev.balsa.proto.v1.RecoverClusterRequest;
import dev.balsa.proto.v1.RecoverClusterResponse;
import dev.balsa.proto.v1.UpgradeFeaturesRequest;
import dev.balsa.proto.v1.UpgradeFeaturesResponse;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Feature levels, served by the active controller, and recovery from a lost majority, which needs no controller.
 */
public final class MaintenanceApi {
    private static final long CONTROLLER_TIMEOUT_MS = 5_000;

    private final ControllerRouter controller;
    private final ClusterRecovery recovery;
    private final AccessControl accessControl;

    public MaintenanceApi(ControllerRouter controller, ClusterRecovery recovery, AccessControl accessControl) {
        this.accessControl = accessControl;
        this.controller = controller;
        this.recovery = recovery;
    }

    /** Reads the cluster's feature level linearizably. */
    public CompletableFuture<GetFeaturesResponse> describeFeatures(RequestContext context) {
        return accessControl.ifAllowed(
                context,
                AclOperation.DESCRIBE,
                Resource.CLUSTER,
                () -> controller
                        .read(context.timeoutNanos(CONTROLLER_TIMEOUT_MS))
                        .thenApply(MaintenanceApi::features));
    }

    /** Raises the cluster's feature level; see {@link ControllerCommand.RaiseFeatureLevel}. */
    public CompletableFuture<UpgradeFeaturesResponse> upgradeFeatures(
            RequestContext context, UpgradeFeaturesRequest request) {
        return accessControl.audited(
                context,
                "UpgradeFeatures",
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> controller
                        .submit(
                                context,
                                new ControllerCommand.RaiseFeatureLevel(request.getLevel()),
                                context.timeoutNanos(CONTROLLER_TIMEOUT_MS))
                        .thenApply(_ -> UpgradeFeaturesResponse.getDefaultInstance()));
    }

    /** Runs one step of {@link ClusterRecovery#recover}, or redirects to a broker with newer metadata. */
    public CompletableFuture<RecoverClusterResponse> recover(RequestContext context, RecoverClusterRequest request) {
        Set<Integer> lostBrokers = Set.copyOf(request.getLostBrokersList());
        return accessControl.audited(
                context,
                "RecoverCluster",
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> recovery.recover(request.getExecute(), lostBrokers).thenCompose(outcome -> switch (outcome) {
                    case RecoveryOutcome.Progress progress -> CompletableFuture.completedFuture(response(progress));
                    case RecoveryOutcome.Redirect redirect ->
                        CompletableFuture.failedFuture(redirect(redirect.brokerId()));
                }));
    }

    private RedirectException redirect(int brokerId) {
        String message = "broker " + brokerId + " has newer metadata; send the request there";
        return new RedirectException(
                Failure.of(ErrorReason.NO_LEADER, message).withLeader(new LeaderAndEpoch(brokerId, 0)));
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
                    .setTarget(CommonMessages.target(group.partition()))
                    .addAllLostVoters(group.lostVoters())
                    .setSourceBroker(source == null ? -1 : source.id().brokerId())
                    .setEndOffset(source == null ? 0 : source.recoverableOffset())
                    .setBlockedBy(group.step() instanceof RecoveryStep.Blocked blocked ? blocked.reason() : "");
        }
        return response.build();
    }
}
