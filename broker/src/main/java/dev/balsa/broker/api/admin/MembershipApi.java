package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.cluster.health.HealthChecker;
import dev.balsa.broker.cluster.health.PartitionHealth;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.MembershipRequest;
import dev.balsa.broker.controller.PartitionMove;
import dev.balsa.broker.controller.QuorumSurvey;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Drains and decommissions brokers, changes controllers and moves replicas. Requests are served by the active
 * controller unless noted. A change completes when its goal is committed; {@code membership.proto} describes the
 * effects and errors. A throttle is in bytes per second: 0 for none, empty to keep the current one.
 */
public final class MembershipApi {

    /** A health check that coincides with an election finds a quorum at risk, so such a finding is confirmed first. */
    private static final int CHECKS = 3;

    private static final long RECHECK_DELAY_MS = 300;
    private static final int MAX_BROKERS = 1_000;

    /**
     * The goals in force and the work that remains.
     *
     * @param controllers ids of the intended voters of the metadata log
     * @param voters ids of its current voters
     * @param down ids of the registered brokers that send no heartbeats
     * @param replicationFactors by topic name, the factors that partitions have yet to reach
     * @param moves those in progress, then the planned ones
     * @param percentCopied for moves in progress, if requested: the share of the leader's Raft indexes that the slowest
     *     new replica has reached
     */
    public record Status(
            ClusterMembership goals,
            List<Integer> controllers,
            List<Integer> voters,
            List<Integer> down,
            Map<String, Integer> replicationFactors,
            List<PartitionMove> moves,
            Map<PartitionId, Integer> percentCopied) {}

    private final ControllerRouter controller;
    private final HealthChecker health;
    private final ScheduledExecutorService timer;
    private final Executor planner;
    private final AccessControl accessControl;

    /** @param planner computes the remaining moves */
    public MembershipApi(
            ControllerRouter controller,
            HealthChecker health,
            ScheduledExecutorService timer,
            Executor planner,
            AccessControl accessControl) {
        this.accessControl = accessControl;
        this.controller = controller;
        this.health = health;
        this.timer = timer;
        this.planner = planner;
    }

    /** @param includeProgress fill in {@link Status#percentCopied}, which takes a health check */
    public CompletableFuture<Status> describe(RequestContext context, boolean includeProgress) {
        return accessControl.ifAllowed(
                context,
                AclOperation.DESCRIBE,
                Resource.CLUSTER,
                () -> submit(context, new MembershipRequest.Describe(), QuorumSurvey.NONE, false)
                        .thenCompose(result -> includeProgress
                                ? health.checkCluster()
                                        .thenApplyAsync(cluster -> status(result, cluster.partitions()), planner)
                                : status(result)));
    }

    /** Returns the Raft groups that would have no quorum if these brokers stopped now. Served by any broker. */
    public CompletableFuture<List<PartitionId>> checkStop(RequestContext context, List<Integer> brokers)
            throws FailureException {
        accessControl.of(context).require(AclOperation.DESCRIBE, Resource.CLUSTER);
        Failures.checkRange("the number of brokers", brokers.size(), 1, MAX_BROKERS);
        return checkStop(Set.copyOf(brokers), CHECKS);
    }

    /** @param force also if stopping the broker would cost a quorum */
    public CompletableFuture<Status> drain(RequestContext context, int brokerId, boolean force) {
        return checked(context, new MembershipRequest.Drain(brokerId, force), false);
    }

    /** Ends a drain or a decommission. */
    public CompletableFuture<Status> undrain(RequestContext context, int brokerId) {
        return accessControl.audited(
                context,
                "Undrain",
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> submit(context, new MembershipRequest.Undrain(brokerId), QuorumSurvey.NONE, false)
                        .thenCompose(this::status));
    }

    public CompletableFuture<Status> decommission(
            RequestContext context, int brokerId, OptionalLong throttle, boolean validateOnly) {
        return checked(context, new MembershipRequest.Decommission(brokerId, throttle), validateOnly);
    }

    public CompletableFuture<Status> addController(RequestContext context, int brokerId) {
        return checked(context, new MembershipRequest.AddController(brokerId), false);
    }

    public CompletableFuture<Status> removeController(RequestContext context, int brokerId) {
        return checked(context, new MembershipRequest.RemoveController(brokerId), false);
    }

    public CompletableFuture<Status> rebalance(RequestContext context, OptionalLong throttle, boolean validateOnly) {
        return checked(context, new MembershipRequest.Rebalance(throttle), validateOnly);
    }

    public CompletableFuture<Status> changeReplicationFactor(
            RequestContext context, String topic, int factor, OptionalLong throttle, boolean validateOnly) {
        return checked(context, new MembershipRequest.ChangeReplicationFactor(topic, factor, throttle), validateOnly);
    }

    public CompletableFuture<Status> cancelMoves(RequestContext context) {
        return accessControl.audited(
                context,
                "CancelMoves",
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> submit(context, new MembershipRequest.CancelMoves(), QuorumSurvey.NONE, false)
                        .thenCompose(this::status));
    }

    private CompletableFuture<List<PartitionId>> checkStop(Set<Integer> brokers, int checks) {
        return health.checkCluster().thenCompose(cluster -> {
            Set<Integer> known = cluster.image().brokers().keySet();
            if (!known.containsAll(brokers)) {
                return Futures.failed(Failure.of(
                        ErrorReason.UNKNOWN_BROKER, "the request names an unknown broker; the brokers are " + known));
            }
            List<PartitionId> atRisk = cluster.quorums().atRiskWithout(brokers);
            return atRisk.isEmpty() || checks == 1
                    ? CompletableFuture.completedFuture(atRisk)
                    : pause().thenCompose(_ -> checkStop(brokers, checks - 1));
        });
    }

    private CompletableFuture<Status> checked(RequestContext context, MembershipRequest request, boolean validateOnly) {
        // The read redirects before a broker that is not the active controller spends a health check.
        return accessControl
                .audited(
                        context,
                        request.toString(),
                        AclOperation.ALTER,
                        Resource.CLUSTER,
                        () -> controller.read(context.timeoutNanos()))
                .thenCompose(_ -> checkAndSubmit(context, request, validateOnly, CHECKS))
                .thenCompose(this::status);
    }

    private CompletableFuture<CommandResult.MembershipChanged> checkAndSubmit(
            RequestContext context, MembershipRequest request, boolean validateOnly, int checks) {
        return health.checkCluster()
                .thenCompose(cluster -> submit(context, request, cluster.quorums(), validateOnly))
                .exceptionallyCompose(thrown -> checks > 1
                                && Futures.cause(thrown) instanceof FailureException rejected
                                && rejected.failure().reason() == ErrorReason.QUORUM_AT_RISK
                        ? pause().thenCompose(_ -> checkAndSubmit(context, request, validateOnly, checks - 1))
                        : CompletableFuture.failedFuture(thrown));
    }

    private CompletableFuture<CommandResult.MembershipChanged> submit(
            RequestContext context, MembershipRequest request, QuorumSurvey survey, boolean validateOnly) {
        if (context.isCancelled()) {
            // The client may already have sent a later request, which this one must not undo.
            return Futures.failed(Failures.throttled("the request was cancelled during the health check"));
        }
        return controller
                .submit(
                        context,
                        new ControllerCommand.ChangeMembership(request, survey, validateOnly),
                        context.timeoutNanos())
                .thenApply(CommandResult.MembershipChanged.class::cast);
    }

    private CompletableFuture<Void> pause() {
        CompletableFuture<Void> due = new CompletableFuture<>();
        var _ = timer.schedule(
                () -> {
                    due.complete(null);
                },
                RECHECK_DELAY_MS,
                TimeUnit.MILLISECONDS);
        return due;
    }

    private CompletableFuture<Status> status(CommandResult.MembershipChanged result) {
        return CompletableFuture.supplyAsync(() -> status(result, List.of()), planner);
    }

    private Status status(CommandResult.MembershipChanged result, List<PartitionHealth> partitions) {
        MetadataImage image = result.image();
        Map<String, Integer> factors = new TreeMap<>();
        image.membership()
                .resizing()
                .forEach((id, factor) ->
                        Optional.ofNullable(image.topic(id)).ifPresent(topic -> factors.put(topic.name(), factor)));
        Map<PartitionId, Integer> percentCopied = new HashMap<>();
        for (PartitionHealth partition : partitions) {
            partition.percentCopied().ifPresent(percent -> percentCopied.put(partition.id(), percent));
        }
        return new Status(
                image.membership(),
                result.controllers(),
                controller.voters(),
                image.brokers().keySet().stream()
                        .filter(id -> !result.alive().contains(id))
                        .toList(),
                factors,
                result.remainingMoves(),
                percentCopied);
    }
}
