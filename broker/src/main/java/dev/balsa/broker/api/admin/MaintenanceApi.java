package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.api.routing.LeaderLookup;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.cluster.recovery.ClusterRecovery;
import dev.balsa.broker.cluster.recovery.RecoveryOutcome;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Feature levels, served by the active controller, and recovery from a lost majority, which needs no controller.
 */
public final class MaintenanceApi {
    private static final long CONTROLLER_TIMEOUT_MS = 5_000;
    /** @param brokers all unfenced brokers, each with the levels it supports */
    public record Features(int level, List<BrokerRegistration> brokers) {}

    private final ControllerRouter controller;
    private final ClusterRecovery recovery;
    private final LeaderLookup lookup;
    private final AccessControl accessControl;

    public MaintenanceApi(
            ControllerRouter controller, ClusterRecovery recovery, LeaderLookup lookup, AccessControl accessControl) {
        this.accessControl = accessControl;
        this.controller = controller;
        this.recovery = recovery;
        this.lookup = lookup;
    }

    /** Reads the cluster's feature level linearizably. */
    public CompletableFuture<Features> describeFeatures(RequestContext context) {
        return accessControl.ifAllowed(
                context,
                AclOperation.DESCRIBE,
                Resource.CLUSTER,
                () -> controller
                        .read(context.timeoutNanos(CONTROLLER_TIMEOUT_MS))
                        .thenApply(image -> new Features(
                                image.featureLevel(),
                                image.brokers().values().stream()
                                        .filter(broker -> !image.fenced().contains(broker.replicaId()))
                                        .toList())));
    }

    /** Raises the cluster's feature level; see {@link ControllerCommand.RaiseFeatureLevel}. */
    public CompletableFuture<?> upgradeFeatures(RequestContext context, int level) {
        return accessControl.audited(
                context,
                "UpgradeFeatures",
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> controller.submit(
                        context,
                        new ControllerCommand.RaiseFeatureLevel(level),
                        context.timeoutNanos(CONTROLLER_TIMEOUT_MS)));
    }

    /** Runs one step of {@link ClusterRecovery#recover}, or redirects to a broker with newer metadata. */
    public CompletableFuture<RecoveryOutcome.Progress> recover(
            RequestContext context, boolean execute, Set<Integer> lostBrokers) {
        return accessControl.audited(
                context,
                "RecoverCluster",
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> recovery.recover(execute, lostBrokers).thenCompose(outcome -> switch (outcome) {
                    case RecoveryOutcome.Progress progress -> CompletableFuture.completedFuture(progress);
                    case RecoveryOutcome.Redirect redirect ->
                        CompletableFuture.failedFuture(redirect(redirect.brokerId()));
                }));
    }

    private RedirectException redirect(int brokerId) {
        String message = "broker " + brokerId + " has newer metadata; send the request there";
        return new RedirectException(Failure.of(ErrorReason.NO_LEADER, message)
                .withLeader(new LeaderAddress(brokerId, lookup.endpoint(brokerId), 0)));
    }
}
