package dev.balsa.broker.api.routing;

import dev.balsa.broker.controller.BrokerLiveness;
import dev.balsa.broker.controller.CommandReply;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.ControllerCommand.AllocateProducerIds;
import dev.balsa.broker.controller.ControllerCommand.CreateInternalTopic;
import dev.balsa.broker.controller.ControllerCommand.CreateTopic;
import dev.balsa.broker.controller.ControllerCommand.RegisterBroker;
import dev.balsa.broker.controller.ControllerCommand.ReportDivergence;
import dev.balsa.broker.controller.ControllerCommand.ReportReplicas;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.Divergences;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.broker.replication.ControllerLink;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.internal.v1.AllocateProducerIdsRequest;
import dev.balsa.proto.internal.v1.AllocateProducerIdsResponse;
import dev.balsa.proto.internal.v1.AutoCreateTopicRequest;
import dev.balsa.proto.internal.v1.AutoCreateTopicResponse;
import dev.balsa.proto.internal.v1.BrokerHeartbeatRequest;
import dev.balsa.proto.internal.v1.BrokerHeartbeatResponse;
import dev.balsa.proto.internal.v1.BrokerRegistered;
import dev.balsa.proto.internal.v1.ControllerServiceGrpc;
import dev.balsa.proto.internal.v1.CreateInternalTopicRequest;
import dev.balsa.proto.internal.v1.CreateInternalTopicResponse;
import dev.balsa.proto.internal.v1.PlacedReplica;
import dev.balsa.proto.internal.v1.ReadMetadataVersionRequest;
import dev.balsa.proto.internal.v1.ReadMetadataVersionResponse;
import dev.balsa.proto.internal.v1.RegisterBrokerRequest;
import dev.balsa.proto.internal.v1.RegisterBrokerResponse;
import dev.balsa.proto.internal.v1.ReportReplicasRequest;
import dev.balsa.proto.internal.v1.ReportReplicasResponse;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.MonotonicClock;
import io.grpc.MethodDescriptor;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Sends requests to the active controller, and serves them while this broker is that controller. Each request tries the
 * last known leader and then every other controller once. Thread-safe and non-blocking.
 */
public final class ControllerPeers implements ControllerLink {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final int MAX_RACK_LENGTH = 128;

    /**
     * What the serving side needs.
     *
     * @param observers makes sure that the metadata log is replicated to a broker
     */
    public record Local(
            int brokerId,
            Controller controller,
            BrokerLiveness liveness,
            MetadataSource metadata,
            MonotonicClock clock,
            InstantSource wallClock,
            Consumer<ReplicaId> observers) {}

    private final Local local;
    private final KnownLeaders leaders;
    private final PeerCalls peers;
    private final Supplier<List<Integer>> controllers;
    private final Supplier<BrokerCapacity> capacity;
    private final BooleanSupplier hasDivergence;

    /**
     * @param controllers supplies the broker ids of the controllers, as far as this broker knows them
     * @param hasDivergence whether this broker has a diverged replica or quarantine
     */
    public ControllerPeers(
            Local local,
            KnownLeaders leaders,
            PeerCalls peers,
            Supplier<List<Integer>> controllers,
            Supplier<BrokerCapacity> capacity,
            BooleanSupplier hasDivergence) {
        this.local = local;
        this.leaders = leaders;
        this.peers = peers;
        this.controllers = controllers;
        this.capacity = capacity;
        this.hasDivergence = hasDivergence;
    }

    /** Serves the requests of all brokers, including this one. */
    public void serve(PeerHandlers handlers) {
        handlers.add(ControllerServiceGrpc.getRegisterBrokerMethod(), this::onRegisterBroker);
        handlers.add(ControllerServiceGrpc.getBrokerHeartbeatMethod(), this::onBrokerHeartbeat);
        handlers.add(ControllerServiceGrpc.getAllocateProducerIdsMethod(), this::onAllocateProducerIds);
        handlers.add(ControllerServiceGrpc.getReportReplicasMethod(), this::onReportReplicas);
        handlers.add(ControllerServiceGrpc.getCreateInternalTopicMethod(), this::onCreateInternalTopic);
        handlers.add(ControllerServiceGrpc.getAutoCreateTopicMethod(), this::onAutoCreateTopic);
        handlers.add(ControllerServiceGrpc.getReadMetadataVersionMethod(), this::onReadMetadataVersion);
    }

    @Override
    public CompletableFuture<Long> register(BrokerRegistration registration) {
        RegisterBrokerRequest request = RegisterBrokerRequest.newBuilder()
                .setRegistration(registration.toMessage())
                .setHasDivergence(hasDivergence.getAsBoolean())
                .build();
        return call(ControllerServiceGrpc.getRegisterBrokerMethod(), request)
                .thenApply(response -> response.getMetadataVersion());
    }

    @Override
    public CompletableFuture<List<Integer>> heartbeat(BrokerRegistration registration) {
        BrokerHeartbeatRequest request = BrokerHeartbeatRequest.newBuilder()
                .setBrokerId(registration.id())
                .setIncarnation(Ids.toMessage(registration.incarnation()))
                .setMaxFeatureLevel(registration.features().max())
                .setMaxReplicas(capacity.get().maxReplicas())
                .setMaxPartitions(capacity.get().maxPartitions())
                .setHasDivergence(hasDivergence.getAsBoolean())
                .build();
        return call(ControllerServiceGrpc.getBrokerHeartbeatMethod(), request)
                .thenApply(response -> response.getAliveList());
    }

    @Override
    public CompletableFuture<IdBlock> allocateProducerIds(ReplicaId broker) {
        AllocateProducerIdsRequest request = AllocateProducerIdsRequest.newBuilder()
                .setBrokerId(broker.brokerId())
                .build();
        return call(ControllerServiceGrpc.getAllocateProducerIdsMethod(), request)
                .thenApply(response -> new IdBlock(response.getFirstProducerId(), response.getCount()));
    }

    @Override
    public CompletableFuture<Void> reportReplicas(RaftGroupId group, int assignmentEpoch, List<ReplicaId> voters) {
        ReportReplicasRequest request = ReportReplicasRequest.newBuilder()
                .setGroupId(group.value())
                .setAssignmentEpoch(assignmentEpoch)
                .addAllReplicas(Ids.toMessages(voters))
                .build();
        return call(ControllerServiceGrpc.getReportReplicasMethod(), request).thenApply(response -> null);
    }

    /** Creates an internal topic unless it exists. Thread-safe. */
    public CompletableFuture<Void> createInternalTopic(String name, int partitions, int replicationFactor) {
        CreateInternalTopicRequest request = CreateInternalTopicRequest.newBuilder()
                .setName(name)
                .setPartitions(partitions)
                .setReplicationFactor(replicationFactor)
                .build();
        return call(ControllerServiceGrpc.getCreateInternalTopicMethod(), request)
                .thenApply(response -> null);
    }

    /** Creates a topic with the default settings unless it exists. Thread-safe. */
    public CompletableFuture<Void> autoCreateTopic(TopicCreator client, String name) {
        AutoCreateTopicRequest request = AutoCreateTopicRequest.newBuilder()
                .setName(name)
                .setPrincipal(client.principal().name())
                .setCredentialId(client.principal().credentialId())
                .setExpiresAtMs(client.principal().expiresAtMs())
                .setClientHost(client.host())
                .setRestricted(client.isRestricted())
                .setOwner(client.owner())
                .build();
        return call(ControllerServiceGrpc.getAutoCreateTopicMethod(), request).thenApply(response -> null);
    }

    /** Returns a metadata version that includes every change acknowledged before this call. */
    public CompletableFuture<Long> readMetadataVersion() {
        ReadMetadataVersionRequest request = ReadMetadataVersionRequest.getDefaultInstance();
        return call(ControllerServiceGrpc.getReadMetadataVersionMethod(), request)
                .thenApply(response -> response.getMetadataVersion());
    }

    /** Calls a method on the active controller. The request must be safe to repeat. */
    public <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
        Set<Integer> candidates = new LinkedHashSet<>();
        LeaderAndEpoch known = leaders.leader(RaftGroupId.METADATA);
        if (known.isKnown()) {
            candidates.add(known.leaderId());
        }
        candidates.addAll(controllers.get());
        CompletableFuture<R> response = CompletableFuture.failedFuture(noController());
        for (int candidate : candidates) {
            response = response.exceptionallyCompose(thrown -> shouldTryNext(Futures.cause(thrown))
                    ? peers.call(candidate, method, request, TIMEOUT_NANOS)
                    : CompletableFuture.failedFuture(thrown));
        }
        return response;
    }

    /** Every request is safe to repeat: at worst, a block of producer ids goes unused. */
    private static boolean shouldTryNext(Throwable thrown) {
        if (!(thrown instanceof FailureException expected)) {
            return false;
        }
        ErrorReason reason = expected.failure().reason();
        return reason == ErrorReason.NOT_LEADER
                || reason == ErrorReason.NO_LEADER
                || reason == ErrorReason.LEADERSHIP_LOST
                || reason == ErrorReason.SHUTTING_DOWN
                || reason == ErrorReason.WRONG_CLUSTER
                || reason == ErrorReason.INTERNAL;
    }

    private static FailureException noController() {
        return Failure.of(ErrorReason.NO_LEADER, "no controller can be reached; check that a majority is up")
                .withRetryAfterMs(200)
                .toException();
    }

    private CompletableFuture<RegisterBrokerResponse> onRegisterBroker(
            PeerHandlers.Call call, RegisterBrokerRequest request) throws FailureException {
        BrokerRegistration registration = registration(request.getRegistration());
        local.liveness().onDivergenceReported(registration.id(), /* mayHaveDivergence= */ true);
        CompletableFuture<CommandReply> registered = submit(call, new RegisterBroker(registration));
        if (request.getHasDivergence()) {
            registered =
                    registered.thenCompose(_ -> submit(call, new ReportDivergence(registration.replicaId(), true)));
        }
        return registered.thenApply(reply -> {
            local.liveness().onHeartbeat(registration.id());
            return RegisterBrokerResponse.newBuilder()
                    .setMetadataVersion(reply.metadataVersion())
                    .build();
        });
    }

    private CompletableFuture<BrokerHeartbeatResponse> onBrokerHeartbeat(
            PeerHandlers.Call call, BrokerHeartbeatRequest request) {
        if (local.controller().leadingTerm() == 0) {
            return Futures.failed(ErrorReason.NOT_LEADER, "this broker is not the active controller");
        }
        MetadataImage image = local.metadata().image();
        BrokerRegistration known = image.broker(request.getBrokerId());
        if (known == null || !known.incarnation().equals(Ids.uuid(request.getIncarnation()))) {
            return Futures.failed(
                    ErrorReason.UNKNOWN_BROKER,
                    "broker " + request.getBrokerId() + " is not registered with this data directory");
        }
        if (known.features().max() != request.getMaxFeatureLevel()) {
            return Futures.failed(
                    ErrorReason.UNKNOWN_BROKER, "broker " + known.id() + " is registered with other feature levels");
        }
        local.liveness().onDivergenceReported(known.id(), request.getHasDivergence());
        Divergences recorded = image.membership().divergences();
        if (!recorded.equals(recorded.withReport(known.id(), request.getHasDivergence()))) {
            // The next heartbeat repeats a report that fails.
            var _ = submit(call, new ReportDivergence(known.replicaId(), request.getHasDivergence()));
        }
        local.liveness().onHeartbeat(request.getBrokerId());

        local.liveness()
                .onCapacityReported(
                        known.id(), new BrokerCapacity(request.getMaxReplicas(), request.getMaxPartitions()));

        local.observers().accept(known.replicaId());
        BrokerHeartbeatResponse.Builder response =
                BrokerHeartbeatResponse.newBuilder().setControllerId(local.brokerId());
        image.brokers().keySet().stream().filter(local.liveness()::isAlive).forEach(response::addAlive);
        return CompletableFuture.completedFuture(response.build());
    }

    private CompletableFuture<AllocateProducerIdsResponse> onAllocateProducerIds(
            PeerHandlers.Call call, AllocateProducerIdsRequest request) {
        return submit(call, new AllocateProducerIds(request.getBrokerId())).thenApply(ControllerPeers::idBlock);
    }

    private CompletableFuture<ReportReplicasResponse> onReportReplicas(
            PeerHandlers.Call call, ReportReplicasRequest request) {
        ReportReplicas report;
        try {
            report = new ReportReplicas(
                    new RaftGroupId(request.getGroupId()),
                    request.getAssignmentEpoch(),
                    Ids.replicas(request.getReplicasList()));
            if (!request.getReplicasList().stream().allMatch(PlacedReplica::hasIncarnation)) {
                throw new IllegalArgumentException("an incarnation is missing");
            }
        } catch (IllegalArgumentException e) {
            return Futures.failed(ErrorReason.INVALID_REQUEST, "invalid replica report: " + e.getMessage());
        }
        return submit(call, report).thenApply(reply -> ReportReplicasResponse.getDefaultInstance());
    }

    private CompletableFuture<CreateInternalTopicResponse> onCreateInternalTopic(
            PeerHandlers.Call call, CreateInternalTopicRequest request) {
        var create =
                new CreateInternalTopic(request.getName(), request.getPartitions(), request.getReplicationFactor());
        return submit(call, create).thenApply(reply -> CreateInternalTopicResponse.getDefaultInstance());
    }

    private CompletableFuture<AutoCreateTopicResponse> onAutoCreateTopic(
            PeerHandlers.Call call, AutoCreateTopicRequest request) {
        long expiresAtMs = request.hasExpiresAtMs() ? request.getExpiresAtMs() : Principal.NEVER;
        var client = new TopicCreator(
                new Principal(request.getPrincipal(), request.getCredentialId(), expiresAtMs),
                request.getClientHost(),
                request.getRestricted(),
                request.getOwner());
        var create = new CreateTopic(request.getName(), 0, 0, Map.of(), false);
        return submit(call, client.authorized(create, local.wallClock()))
                .thenApply(reply -> AutoCreateTopicResponse.getDefaultInstance())
                .exceptionallyCompose(thrown -> Futures.cause(thrown) instanceof FailureException expected
                                && expected.failure().reason() == ErrorReason.TOPIC_EXISTS
                        ? CompletableFuture.completedFuture(AutoCreateTopicResponse.getDefaultInstance())
                        : CompletableFuture.failedFuture(thrown));
    }

    private CompletableFuture<ReadMetadataVersionResponse> onReadMetadataVersion(
            PeerHandlers.Call call, ReadMetadataVersionRequest request) {
        return local.controller()
                .read(local.clock().nanos() + call.timeoutNanos())
                .thenApply(image -> ReadMetadataVersionResponse.newBuilder()
                        .setMetadataVersion(image.version())
                        .build());
    }

    private CompletableFuture<CommandReply> submit(PeerHandlers.Call call, ControllerCommand command) {
        return local.controller().submit(command, local.clock().nanos() + call.timeoutNanos());
    }

    private static AllocateProducerIdsResponse idBlock(CommandReply reply) {
        if (reply.result() instanceof CommandResult.ProducerIds block) {
            return AllocateProducerIdsResponse.newBuilder()
                    .setFirstProducerId(block.firstProducerId())
                    .setCount(block.count())
                    .build();
        }
        throw new IllegalStateException("expected producer ids, got " + reply.result());
    }

    private static BrokerRegistration registration(BrokerRegistered request) throws FailureException {

        try {
            if (request.getBrokerId() < 0
                    || !request.hasIncarnation()
                    || request.getRack().length() > MAX_RACK_LENGTH) {
                throw new IllegalArgumentException(
                        "the broker id is negative, the incarnation is missing or the rack name is too long");
            }
            BrokerRegistered.Builder canonical = request.toBuilder()
                    .setPeerEndpoint(Endpoint.parse(request.getPeerEndpoint()).toString());
            canonical
                    .getListenersBuilderList()
                    .forEach(listener -> listener.setEndpoint(
                            Endpoint.parse(listener.getEndpoint()).toString()));
            return BrokerRegistration.of(canonical.build());
        } catch (IllegalArgumentException e) {
            throw FailureException.invalid("invalid registration: " + e.getMessage());
        }
    }
}
