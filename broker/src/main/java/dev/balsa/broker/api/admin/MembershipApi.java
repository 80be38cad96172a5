package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.cluster.health.HealthChecker;
import dev.balsa.broker.cluster.health.PartitionHealth;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.cluster.health.StopBlockers;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.MembershipRequest;
import dev.balsa.broker.controller.PartitionMove;
import dev.balsa.broker.controller.QuorumSurvey;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AddControllerRequest;
import dev.balsa.proto.v1.AddControllerResponse;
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
import dev.balsa.proto.v1.MembershipStatus;
import dev.balsa.proto.v1.RebalanceRequest;
import dev.balsa.proto.v1.RebalanceResponse;
import dev.balsa.proto.v1.RemoveControllerRequest;
import dev.balsa.proto.v1.RemoveControllerResponse;
import dev.balsa.proto.v1.UndrainBrokerRequest;
import dev.balsa.proto.v1.UndrainBrokerResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Drains and decommissions brokers, changes controllers and moves replicas. Requests are served by the active
 * controller unless noted. A change completes when its goal is committed; {@code membership.proto} describes the
 * effects and errors.
 */
public final class MembershipApi {
    /** A health check that coincides with an election finds a quorum at risk, so such a finding is confirmed first. */
    private static final int CHECKS = 3;

    private static final long RECHECK_DELAY_MS = 300;
    private static final int MAX_BROKERS = 1_000;

    /** Keeps a response below 3 MiB, even with the longest topic names. */
    private static final int MAX_LISTED_MOVES = 5_000;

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

    public CompletableFuture<GetMembershipResponse> describe(RequestContext context, GetMembershipRequest request) {
        return accessControl
                .ifAllowed(
                        context,
                        AclOperation.DESCRIBE,
                        Resource.CLUSTER,
                        () -> submit(context, new MembershipRequest.Describe(), QuorumSurvey.NONE, false))
                .thenCompose(result -> request.getIncludeProgress()
                        ? health.checkCluster().thenApplyAsync(cluster -> status(result, cluster.partitions()), planner)
                        : status(result))
                .thenApply(status ->
                        GetMembershipResponse.newBuilder().setStatus(status).build());
    }

    /** Returns the reasons not to stop these brokers now. Served by any broker. */
    public CompletableFuture<CheckStopResponse> checkStop(RequestContext context, CheckStopRequest request) {
        return Futures.attempt(() -> {
            accessControl.of(context).require(AclOperation.DESCRIBE, Resource.CLUSTER);
            Failures.checkRange("the number of brokers", request.getBrokerIdsCount(), 1, MAX_BROKERS);
            return checkStop(Set.copyOf(request.getBrokerIdsList()), CHECKS);
        });
    }

    public CompletableFuture<DrainBrokerResponse> drain(RequestContext context, DrainBrokerRequest request) {
        return checked(context, new MembershipRequest.Drain(request.getBrokerId(), request.getForce()), false)
                .thenApply(status ->
                        DrainBrokerResponse.newBuilder().setStatus(status).build());
    }

    /** Ends a drain or a decommission. */
    public CompletableFuture<UndrainBrokerResponse> undrain(RequestContext context, UndrainBrokerRequest request) {
        return unchecked(context, "Undrain", new MembershipRequest.Undrain(request.getBrokerId()))
                .thenApply(status ->
                        UndrainBrokerResponse.newBuilder().setStatus(status).build());
    }

    public CompletableFuture<DecommissionBrokerResponse> decommission(
            RequestContext context, DecommissionBrokerRequest request) {
        OptionalLong throttle =
                CommonMessages.optional(request.hasThrottleBytesPerSecond(), request.getThrottleBytesPerSecond());
        var change = new MembershipRequest.Decommission(request.getBrokerId(), throttle, request.getForce());
        return checked(context, change, request.getValidateOnly())
                .thenApply(status -> DecommissionBrokerResponse.newBuilder()
                        .setStatus(status)
                        .build());
    }

    public CompletableFuture<AddControllerResponse> addController(
            RequestContext context, AddControllerRequest request) {
        return checked(context, new MembershipRequest.AddController(request.getBrokerId()), false)
                .thenApply(status ->
                        AddControllerResponse.newBuilder().setStatus(status).build());
    }

    public CompletableFuture<RemoveControllerResponse> removeController(
            RequestContext context, RemoveControllerRequest request) {
        return checked(context, new MembershipRequest.RemoveController(request.getBrokerId()), false)
                .thenApply(status ->
                        RemoveControllerResponse.newBuilder().setStatus(status).build());
    }

    public CompletableFuture<RebalanceResponse> rebalance(RequestContext context, RebalanceRequest request) {
        OptionalLong throttle =
                CommonMessages.optional(request.hasThrottleBytesPerSecond(), request.getThrottleBytesPerSecond());
        return checked(context, new MembershipRequest.Rebalance(throttle), request.getValidateOnly())
                .thenApply(status ->
                        RebalanceResponse.newBuilder().setStatus(status).build());
    }

    public CompletableFuture<ChangeReplicationFactorResponse> changeReplicationFactor(
            RequestContext context, ChangeReplicationFactorRequest request) {
        OptionalLong throttle =
                CommonMessages.optional(request.hasThrottleBytesPerSecond(), request.getThrottleBytesPerSecond());
        var change = new MembershipRequest.ChangeReplicationFactor(
                request.getTopic(), request.getReplicationFactor(), throttle);
        return checked(context, change, request.getValidateOnly())
                .thenApply(status -> ChangeReplicationFactorResponse.newBuilder()
                        .setStatus(status)
                        .build());
    }

    public CompletableFuture<CancelMovesResponse> cancelMoves(RequestContext context) {
        return unchecked(context, "CancelMoves", new MembershipRequest.CancelMoves())
                .thenApply(status ->
                        CancelMovesResponse.newBuilder().setStatus(status).build());
    }

    private CompletableFuture<CheckStopResponse> checkStop(Set<Integer> brokers, int checks) {
        return health.checkCluster().thenCompose(cluster -> {
            Set<Integer> known = cluster.image().brokers().keySet();
            if (!known.containsAll(brokers)) {
                return Futures.failed(
                        ErrorReason.UNKNOWN_BROKER, "the request names an unknown broker; the brokers are " + known);
            }
            List<PartitionId> atRisk = cluster.quorums().atRiskWithout(brokers);
            List<Problem> blockers = StopBlockers.of(cluster.problems(), brokers);
            if (!(atRisk.isEmpty() && blockers.isEmpty()) && checks > 1) {
                return pause().thenCompose(_ -> checkStop(brokers, checks - 1));
            }
            CheckStopResponse.Builder response = CheckStopResponse.newBuilder();
            atRisk.forEach(partition -> response.addAtRisk(CommonMessages.target(partition)));
            blockers.forEach(problem -> response.addBlockers(HealthMessages.problem(problem)));
            cluster.warnings().forEach(warning -> response.addWarnings(HealthMessages.problem(warning)));
            return CompletableFuture.completedFuture(response.build());
        });
    }

    /** Submits a change that cannot cost a quorum. */
    private CompletableFuture<MembershipStatus> unchecked(
            RequestContext context, String action, MembershipRequest request) {
        return accessControl.audited(
                context,
                action,
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> submit(context, request, QuorumSurvey.NONE, false).thenCompose(this::status));
    }

    private CompletableFuture<MembershipStatus> checked(
            RequestContext context, MembershipRequest request, boolean validateOnly) {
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

    private CompletableFuture<MembershipStatus> status(CommandResult.MembershipChanged result) {
        return CompletableFuture.supplyAsync(() -> status(result, List.of()), planner);
    }

    private MembershipStatus status(CommandResult.MembershipChanged result, List<PartitionHealth> partitions) {
        MetadataImage image = result.image();
        ClusterMembership goals = image.membership();
        List<PartitionMove> moves = result.remainingMoves();
        MembershipStatus.Builder status = MembershipStatus.newBuilder()
                .addAllControllers(result.controllers())
                .addAllControllerVoters(controller.voters())
                .addAllDrainedBrokers(goals.brokersIn(BrokerState.DRAINED))
                .addAllDecommissioningBrokers(goals.brokersIn(BrokerState.DECOMMISSIONING))
                .setRebalancing(goals.rebalancing())
                .setThrottleBytesPerSecond(goals.throttleBytesPerSecond())
                .setRemainingMoves(moves.size());
        image.brokers().keySet().stream()
                .filter(id -> !result.alive().contains(id))
                .forEach(status::addDownBrokers);
        goals.resizing()
                .forEach((id, factor) -> Optional.ofNullable(image.topic(id))
                        .ifPresent(topic -> status.putReplicationFactors(topic.name(), factor)));
        Map<PartitionId, Integer> percentCopied = new HashMap<>();
        for (PartitionHealth partition : partitions) {
            partition.percentCopied().ifPresent(percent -> percentCopied.put(partition.id(), percent));
        }
        for (PartitionMove move : moves.subList(0, Math.min(moves.size(), MAX_LISTED_MOVES))) {
            status.addMovesBuilder()
                    .setTarget(CommonMessages.target(move.partition()))
                    .addAllReplicas(move.from())
                    .addAllTargetReplicas(move.to())
                    .setStarted(move.started())
                    .setPercentCopied(percentCopied.getOrDefault(move.partition(), -1));
        }
        return status.build();
    }
}
