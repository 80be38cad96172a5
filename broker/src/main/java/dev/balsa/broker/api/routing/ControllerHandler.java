package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.controller.BrokerLiveness;
import dev.balsa.broker.controller.CommandReply;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.ControllerCommand.AllocateProducerIds;
import dev.balsa.broker.controller.ControllerCommand.CreateInternalTopic;
import dev.balsa.broker.controller.ControllerCommand.CreateTopic;
import dev.balsa.broker.controller.ControllerCommand.RegisterBroker;
import dev.balsa.broker.controller.ControllerCommand.ReportReplicas;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.internal.v1.AddQueueRequest;
import dev.balsa.proto.internal.v1.AddQueueResponse;
import dev.balsa.proto.internal.v1.AllocateProducerIdsRequest;
import dev.balsa.proto.internal.v1.AllocateProducerIdsResponse;
import dev.balsa.proto.internal.v1.AutoCreateTopicRequest;
import dev.balsa.proto.internal.v1.AutoCreateTopicResponse;
import dev.balsa.proto.internal.v1.BrokerHeartbeatRequest;
import dev.balsa.proto.internal.v1.BrokerHeartbeatResponse;
import dev.balsa.proto.internal.v1.CreateInternalTopicRequest;
import dev.balsa.proto.internal.v1.CreateInternalTopicResponse;
import dev.balsa.proto.internal.v1.ReadMetadataVersionRequest;
import dev.balsa.proto.internal.v1.ReadMetadataVersionResponse;
import dev.balsa.proto.internal.v1.RegisterBrokerRequest;
import dev.balsa.proto.internal.v1.RegisterBrokerResponse;
import dev.balsa.proto.internal.v1.RemoveQueuesRequest;
import dev.balsa.proto.internal.v1.RemoveQueuesResponse;
import dev.balsa.proto.internal.v1.ReportReplicasRequest;
import dev.balsa.proto.internal.v1.ReportReplicasResponse;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.InstantSource;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Handles broker requests on the active controller, from {@link ControllerService} or directly from the local
 * {@link ControllerClient}. Thread-safe and non-blocking; futures fail with {@link FailureException}.
 */
public final class ControllerHandler {
    private static final int MAX_RACK_LENGTH = 128;

    private final BrokerIdentity identity;
    private final Controller controller;
    private final BrokerLiveness liveness;
    private final MetadataSource metadata;
    private final MonotonicClock clock;
    private final InstantSource wallClock;
    private final Consumer<ReplicaId> observers;

    /** @param observers makes sure that the metadata log is replicated to a broker */
    public ControllerHandler(
            BrokerIdentity identity,
            Controller controller,
            BrokerLiveness liveness,
            MetadataSource metadata,
            MonotonicClock clock,
            InstantSource wallClock,
            Consumer<ReplicaId> observers) {
        this.observers = observers;
        this.identity = identity;
        this.controller = controller;
        this.liveness = liveness;
        this.metadata = metadata;
        this.clock = clock;
        this.wallClock = wallClock;
    }

    CompletableFuture<RegisterBrokerResponse> register(RegisterBrokerRequest request, long timeoutNanos) {
        BrokerRegistration registration;
        try {
            registration = registration(request);
        } catch (FailureException e) {
            return CompletableFuture.failedFuture(e);
        }
        return controller
                .submit(new RegisterBroker(registration), clock.nanos() + timeoutNanos)
                .thenApply(reply -> {
                    liveness.onHeartbeat(registration.id());
                    return RegisterBrokerResponse.newBuilder()
                            .setMetadataVersion(reply.metadataVersion())
                            .build();
                });
    }

    CompletableFuture<BrokerHeartbeatResponse> heartbeat(BrokerHeartbeatRequest request) {
        if (controller.leadingTerm() == 0) {
            return failed(ErrorReason.NOT_LEADER, "this broker is not the active controller");
        }
        MetadataImage image = metadata.image();
        BrokerRegistration known = image.broker(request.getBrokerId());
        if (known == null || !known.incarnation().toString().equals(request.getIncarnation())) {
            return failed(
                    ErrorReason.UNKNOWN_BROKER,
                    "broker " + request.getBrokerId() + " is not registered with this data directory");
        }
        if (known.features().max() != request.getMaxFeatureLevel()) {
            return failed(
                    ErrorReason.UNKNOWN_BROKER, "broker " + known.id() + " is registered with other feature levels");
        }
        liveness.onHeartbeat(request.getBrokerId());
        if (request.getMaxReplicas() > 0) {
            liveness.onCapacityReported(
                    known.id(), new BrokerCapacity(request.getMaxReplicas(), request.getMaxPartitions()));
        }
        observers.accept(known.replicaId());
        BrokerHeartbeatResponse.Builder response =
                BrokerHeartbeatResponse.newBuilder().setControllerId(identity.brokerId());
        image.brokers().keySet().stream().filter(liveness::isAlive).forEach(response::addAlive);
        return CompletableFuture.completedFuture(response.build());
    }

    CompletableFuture<AllocateProducerIdsResponse> allocateProducerIds(
            AllocateProducerIdsRequest request, long timeoutNanos) {
        return controller
                .submit(new AllocateProducerIds(request.getBrokerId()), clock.nanos() + timeoutNanos)
                .thenApply(ControllerHandler::idBlock);
    }

    CompletableFuture<ReportReplicasResponse> reportReplicas(ReportReplicasRequest request, long timeoutNanos) {
        ReportReplicas report;
        try {
            report = new ReportReplicas(
                    new RaftGroupId(request.getGroupId()),
                    request.getDecisions(),
                    request.getReplicasList().stream()
                            .map(one -> new ReplicaId(one.getBrokerId(), UUID.fromString(one.getIncarnation())))
                            .toList());
        } catch (IllegalArgumentException e) {
            return failed(ErrorReason.INVALID_REQUEST, "invalid replica report: " + e.getMessage());
        }
        return controller
                .submit(report, clock.nanos() + timeoutNanos)
                .thenApply(reply -> ReportReplicasResponse.getDefaultInstance());
    }

    CompletableFuture<CreateInternalTopicResponse> createInternalTopic(
            CreateInternalTopicRequest request, long timeoutNanos) {
        return controller
                .submit(
                        new CreateInternalTopic(
                                request.getName(), request.getPartitions(), request.getReplicationFactor()),
                        clock.nanos() + timeoutNanos)
                .thenApply(reply -> CreateInternalTopicResponse.getDefaultInstance());
    }

    CompletableFuture<AutoCreateTopicResponse> autoCreateTopic(AutoCreateTopicRequest request, long timeoutNanos) {
        long expiresAtMs = request.hasExpiresAtMs() ? request.getExpiresAtMs() : Principal.NEVER;
        var client = new TopicCreator(
                new Principal(request.getPrincipal(), request.getCredentialId(), expiresAtMs),
                request.getClientHost(),
                request.getRestricted());
        var create = new CreateTopic(request.getName(), 0, 0, Map.of(), false);
        return controller
                .submit(client.authorized(create, wallClock), clock.nanos() + timeoutNanos)
                .thenApply(reply -> AutoCreateTopicResponse.getDefaultInstance())
                .exceptionallyCompose(thrown -> Futures.cause(thrown) instanceof FailureException expected
                                && expected.failure().reason() == ErrorReason.TOPIC_EXISTS
                        ? CompletableFuture.completedFuture(AutoCreateTopicResponse.getDefaultInstance())
                        : CompletableFuture.failedFuture(thrown));
    }

    CompletableFuture<ReadMetadataVersionResponse> readMetadataVersion(
            ReadMetadataVersionRequest request, long timeoutNanos) {
        if (!request.getClusterId().equals(identity.clusterId())) {
            return failed(ErrorReason.WRONG_CLUSTER, "this controller belongs to another cluster; check the addresses");
        }
        return controller
                .read(clock.nanos() + timeoutNanos)
                .thenApply(image -> ReadMetadataVersionResponse.newBuilder()
                        .setMetadataVersion(image.version())
                        .build());
    }

    CompletableFuture<AddQueueResponse> addQueue(AddQueueRequest request, long timeoutNanos) {
        var create = new ControllerCommand.CreateQueue(
                request.getGroup(),
                new UUID(request.getTopicIdHigh(), request.getTopicIdLow()),
                request.getStartOffsetsList());
        return controller
                .submit(create, clock.nanos() + timeoutNanos)
                .thenApply(reply -> AddQueueResponse.newBuilder()
                        .setCreated(reply.result() instanceof CommandResult.QueuesChanged(int count) && count > 0)
                        .build());
    }

    CompletableFuture<RemoveQueuesResponse> removeQueues(RemoveQueuesRequest request, long timeoutNanos) {
        return controller
                .submit(new ControllerCommand.DeleteQueues(request.getQueueIdsList()), clock.nanos() + timeoutNanos)
                .thenApply(_ -> RemoveQueuesResponse.getDefaultInstance());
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

    private BrokerRegistration registration(RegisterBrokerRequest request) throws FailureException {
        if (!request.getClusterId().equals(identity.clusterId())) {
            throw Failure.of(
                            ErrorReason.WRONG_CLUSTER,
                            "the broker belongs to cluster " + TopicName.quoted(request.getClusterId())
                                    + ", this controller to " + TopicName.quoted(identity.clusterId())
                                    + "; check the addresses and the data directory")
                    .toException();
        }
        try {
            if (request.getBrokerId() < 0 || request.getRack().length() > MAX_RACK_LENGTH) {
                throw new IllegalArgumentException("the broker id is negative or the rack name is too long");
            }
            return new BrokerRegistration(
                    request.getBrokerId(),
                    UUID.fromString(request.getIncarnation()),
                    Endpoint.parse(request.getEndpoint()).toString(),
                    Endpoint.parse(request.getPeerEndpoint()).toString(),
                    request.getRack(),
                    request.getControllerOnly(),
                    new FeatureRange(request.getMinFeatureLevel(), request.getMaxFeatureLevel()),
                    request.getKafkaEndpoint().isEmpty()
                            ? ""
                            : Endpoint.parse(request.getKafkaEndpoint()).toString(),
                    request.getTopicDefaultsMap());
        } catch (IllegalArgumentException e) {
            throw Failure.of(ErrorReason.INVALID_REQUEST, "invalid registration: " + e.getMessage())
                    .toException();
        }
    }

    private static <T> CompletableFuture<T> failed(ErrorReason reason, String message) {
        return CompletableFuture.failedFuture(Failure.of(reason, message).toException());
    }
}
