package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.broker.queue.api.QueueController;
import dev.balsa.broker.replication.ControllerLink;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.AddQueueRequest;
import dev.balsa.proto.internal.v1.AddQueueResponse;
import dev.balsa.proto.internal.v1.AllocateProducerIdsRequest;
import dev.balsa.proto.internal.v1.AutoCreateTopicRequest;
import dev.balsa.proto.internal.v1.BrokerHeartbeatRequest;
import dev.balsa.proto.internal.v1.ControllerServiceGrpc;
import dev.balsa.proto.internal.v1.CreateInternalTopicRequest;
import dev.balsa.proto.internal.v1.ReadMetadataVersionRequest;
import dev.balsa.proto.internal.v1.RegisterBrokerRequest;
import dev.balsa.proto.internal.v1.RemoveQueuesRequest;
import dev.balsa.proto.internal.v1.ReportReplicasRequest;
import dev.balsa.proto.internal.v1.ReportedReplica;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import io.grpc.MethodDescriptor;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Sends requests to the active controller. Each request tries the last known leader and then every other
 * controller once. Requests to this broker bypass the network.
 */
public final class ControllerClient implements ControllerLink, QueueController {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final BrokerIdentity identity;
    private final ControllerHandler local;
    private final KnownLeaders leaders;
    private final BrokerChannels peers;
    private final Supplier<BrokerCapacity> capacity;
    private final Supplier<List<Integer>> controllers;

    /**
     * @param peers channels to peer listeners
     * @param controllers supplies the broker ids of the controllers, as far as this broker knows them
     */
    public ControllerClient(
            BrokerIdentity identity,
            ControllerHandler local,
            KnownLeaders leaders,
            BrokerChannels peers,
            Supplier<List<Integer>> controllers,
            Supplier<BrokerCapacity> capacity) {
        this.capacity = capacity;
        this.identity = identity;
        this.local = local;
        this.leaders = leaders;
        this.peers = peers;
        this.controllers = controllers;
    }

    @Override
    public CompletableFuture<Long> register(BrokerRegistration registration) {
        RegisterBrokerRequest request = RegisterBrokerRequest.newBuilder()
                .setClusterId(identity.clusterId())
                .setBrokerId(registration.id())
                .setIncarnation(registration.incarnation().toString())
                .setEndpoint(registration.endpoint())
                .setPeerEndpoint(registration.peerEndpoint())
                .setRack(registration.rack())
                .setControllerOnly(registration.controllerOnly())
                .setMinFeatureLevel(registration.features().min())
                .setMaxFeatureLevel(registration.features().max())
                .setKafkaEndpoint(registration.kafkaEndpoint())
                .putAllTopicDefaults(registration.topicDefaults())
                .build();
        return call(
                        () -> local.register(request, TIMEOUT_NANOS),
                        ControllerServiceGrpc.getRegisterBrokerMethod(),
                        request)
                .thenApply(response -> response.getMetadataVersion());
    }

    @Override
    public CompletableFuture<List<Integer>> heartbeat(BrokerRegistration registration) {
        BrokerHeartbeatRequest request = BrokerHeartbeatRequest.newBuilder()
                .setBrokerId(registration.id())
                .setIncarnation(registration.incarnation().toString())
                .setMaxFeatureLevel(registration.features().max())
                .setMaxReplicas(capacity.get().maxReplicas())
                .setMaxPartitions(capacity.get().maxPartitions())
                .build();
        return call(() -> local.heartbeat(request), ControllerServiceGrpc.getBrokerHeartbeatMethod(), request)
                .thenApply(response -> response.getAliveList());
    }

    @Override
    public CompletableFuture<IdBlock> allocateProducerIds(ReplicaId broker) {
        AllocateProducerIdsRequest request = AllocateProducerIdsRequest.newBuilder()
                .setBrokerId(broker.brokerId())
                .setIncarnation(broker.incarnation().toString())
                .build();
        return call(
                        () -> local.allocateProducerIds(request, TIMEOUT_NANOS),
                        ControllerServiceGrpc.getAllocateProducerIdsMethod(),
                        request)
                .thenApply(response -> new IdBlock(response.getFirstProducerId(), response.getCount()));
    }

    @Override
    public CompletableFuture<Void> reportReplicas(RaftGroupId group, int assignmentEpoch, List<ReplicaId> voters) {
        ReportReplicasRequest.Builder request =
                ReportReplicasRequest.newBuilder().setGroupId(group.value()).setDecisions(assignmentEpoch);
        for (ReplicaId voter : voters) {
            request.addReplicas(ReportedReplica.newBuilder()
                    .setBrokerId(voter.brokerId())
                    .setIncarnation(voter.incarnation().toString()));
        }
        ReportReplicasRequest built = request.build();
        return call(
                        () -> local.reportReplicas(built, TIMEOUT_NANOS),
                        ControllerServiceGrpc.getReportReplicasMethod(),
                        built)
                .thenApply(response -> null);
    }

    /** Creates an internal topic unless it exists. Thread-safe. */
    public CompletableFuture<Void> createInternalTopic(String name, int partitions, int replicationFactor) {
        CreateInternalTopicRequest request = CreateInternalTopicRequest.newBuilder()
                .setName(name)
                .setPartitions(partitions)
                .setReplicationFactor(replicationFactor)
                .build();
        return call(
                        () -> local.createInternalTopic(request, TIMEOUT_NANOS),
                        ControllerServiceGrpc.getCreateInternalTopicMethod(),
                        request)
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
                .build();
        return call(
                        () -> local.autoCreateTopic(request, TIMEOUT_NANOS),
                        ControllerServiceGrpc.getAutoCreateTopicMethod(),
                        request)
                .thenApply(response -> null);
    }

    @Override
    public CompletableFuture<Boolean> createQueue(String group, UUID topicId, List<Long> startOffsets) {
        AddQueueRequest request = AddQueueRequest.newBuilder()
                .setGroup(group)
                .setTopicIdHigh(topicId.getMostSignificantBits())
                .setTopicIdLow(topicId.getLeastSignificantBits())
                .addAllStartOffsets(startOffsets)
                .build();
        return call(() -> local.addQueue(request, TIMEOUT_NANOS), ControllerServiceGrpc.getAddQueueMethod(), request)
                .thenApply(AddQueueResponse::getCreated);
    }

    @Override
    public CompletableFuture<?> deleteQueues(List<Long> queueIds) {
        RemoveQueuesRequest request =
                RemoveQueuesRequest.newBuilder().addAllQueueIds(queueIds).build();
        return call(
                () -> local.removeQueues(request, TIMEOUT_NANOS),
                ControllerServiceGrpc.getRemoveQueuesMethod(),
                request);
    }

    /** Returns a metadata version that includes every change acknowledged before this call. */
    public CompletableFuture<Long> readMetadataVersion() {
        ReadMetadataVersionRequest request = ReadMetadataVersionRequest.newBuilder()
                .setClusterId(identity.clusterId())
                .build();
        return call(
                        () -> local.readMetadataVersion(request, TIMEOUT_NANOS),
                        ControllerServiceGrpc.getReadMetadataVersionMethod(),
                        request)
                .thenApply(response -> response.getMetadataVersion());
    }

    private <Q, R> CompletableFuture<R> call(
            Supplier<CompletableFuture<R>> localCall, MethodDescriptor<Q, R> method, Q request) {
        Set<Integer> candidates = new LinkedHashSet<>();
        LeaderAddress known = leaders.leader(RaftGroupId.METADATA);
        if (known.isKnown()) {
            candidates.add(known.leaderId());
        }
        candidates.addAll(controllers.get());
        CompletableFuture<R> response = CompletableFuture.failedFuture(noController());
        for (int candidate : candidates) {
            response = response.exceptionallyCompose(thrown -> {
                if (!shouldTryNext(Futures.cause(thrown))) {
                    return CompletableFuture.failedFuture(thrown);
                }
                return candidate == identity.brokerId()
                        ? localCall.get()
                        : peers.call(candidate, method, request, TIMEOUT_NANOS);
            });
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
}
