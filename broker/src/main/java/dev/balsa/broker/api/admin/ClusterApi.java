package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.cluster.health.ClusterHealth;
import dev.balsa.broker.cluster.health.HealthChecker;
import dev.balsa.broker.coordinator.CoordinatorRegistry;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogDirectory;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.StoreStats;
import dev.balsa.proto.v1.DataDirectoryStatus;
import dev.balsa.proto.v1.DescribeReplicationRequest;
import dev.balsa.proto.v1.DescribeReplicationResponse;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.ListDataDirectoriesResponse;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.ListReplicasResponse;
import dev.balsa.proto.v1.ReplicaStatus;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Cluster health, and the status of this broker's replicas and disks. Any broker serves these, without a
 * controller.
 */
public final class ClusterApi {
    private final String clusterId;
    private final HealthChecker health;
    private final RaftHost host;
    private final Replicas replicas;
    private final List<CoordinatorRegistry<?, ?>> coordinators;
    private final LogDirectories logs;
    private final AccessControl accessControl;

    public ClusterApi(
            String clusterId,
            HealthChecker health,
            RaftHost host,
            Replicas replicas,
            List<CoordinatorRegistry<?, ?>> coordinators,
            LogDirectories logs,
            AccessControl accessControl) {
        this.accessControl = accessControl;
        this.clusterId = clusterId;
        this.health = health;
        this.host = host;
        this.replicas = replicas;
        this.coordinators = coordinators;
        this.logs = logs;
    }

    /** See {@link HealthChecker#checkCluster}. */
    public CompletableFuture<ClusterHealth> checkHealth(RequestContext context) {
        return accessControl.ifAllowed(context, AclOperation.DESCRIBE, Resource.CLUSTER, () -> health.checkCluster());
    }

    /** Summarizes {@link #checkHealth}. */
    public CompletableFuture<GetClusterResponse> describe(RequestContext context) {
        return checkHealth(context).thenApply(cluster -> HealthMessages.cluster(clusterId, cluster));
    }

    /** See {@link HealthChecker#checkTopic}. */
    public CompletableFuture<DescribeReplicationResponse> describeReplication(
            RequestContext context, DescribeReplicationRequest request) {
        String topic = request.getTopic();
        return accessControl.ifAllowed(
                context,
                AclOperation.DESCRIBE,
                topic.isEmpty() ? Resource.CLUSTER : Resource.topic(topic),
                () -> health.checkTopic(topic).thenApply(HealthMessages::replication));
    }

    /** Without a topic, lists all of this broker's replicas, including that of the metadata log. */
    public CompletableFuture<ListReplicasResponse> listReplicas(RequestContext context, ListReplicasRequest request) {
        return accessControl
                .ifAllowed(context, AclOperation.DESCRIBE, Resource.CLUSTER, () -> listReplicas(request.getTopic()))
                .thenApply(found ->
                        ListReplicasResponse.newBuilder().addAllReplicas(found).build());
    }

    private CompletableFuture<List<ReplicaStatus>> listReplicas(String topic) {
        List<RaftGroupId> ids = new ArrayList<>(List.of(RaftGroupId.METADATA));
        replicas.all().forEach(replica -> ids.add(replica.group()));
        coordinators.forEach(registry -> registry.all().forEach(coordinator -> ids.add(coordinator.id())));
        List<CompletableFuture<ReplicaStatus>> statuses = new ArrayList<>();
        for (RaftGroupId id : ids) {
            RaftGroup group = host.group(id);
            if (group != null
                    && (topic.isEmpty() || topic.equals(group.log().descriptor().topic()))) {
                statuses.add(CompletableFuture.supplyAsync(() -> status(group), group::execute));
            }
        }
        return Futures.all(statuses);
    }

    public ListDataDirectoriesResponse listDirectories(RequestContext context) throws FailureException {
        accessControl.of(context).require(AclOperation.DESCRIBE, Resource.CLUSTER);
        return ListDataDirectoriesResponse.newBuilder()
                .addAllDirectories(
                        logs.directories().stream().map(ClusterApi::directory).toList())
                .build();
    }

    /** Runs on the group's event loop. */
    private ReplicaStatus status(RaftGroup group) {
        GroupDescriptor descriptor = group.log().descriptor();
        PartitionReplica replica = replicas.find(descriptor.group());
        PartitionLog log = group.log() instanceof PartitionLog stored ? stored : null;
        RaftStatus raft = group.status();
        return ReplicaStatus.newBuilder()
                .setTarget(CommonMessages.target(new PartitionId(descriptor.topic(), descriptor.partition())))
                .setGroupId(descriptor.group().value())
                .setRole(raft.role().name())
                .setTerm(raft.term())
                .setLeaderId(
                        raft.leader() == null
                                ? LeaderAddress.UNKNOWN_ID
                                : raft.leader().brokerId())
                .setFirstIndex(raft.baseIndex() + 1)
                .setLastIndex(raft.lastIndex())
                .setDurableIndex(raft.durableIndex())
                .setCommitIndex(raft.commitIndex())
                .setStoredIndex(log == null ? 0 : log.storedIndex())
                .setLogStartOffset(log == null ? 0 : log.startOffset())
                .setHighWatermark(replica == null ? 0 : replica.view().highWatermark())
                .build();
    }

    private static DataDirectoryStatus directory(LogDirectory store) {
        StoreStats stats = store.stats();
        return DataDirectoryStatus.newBuilder()
                .setPath(store.directory().toString())
                .setState(store.health().name())
                .setReplicas(store.groupCount())
                .setCorruptRanges(store.corruption().size())
                .setSyncs(stats.frames())
                .setSyncMicros(TimeUnit.NANOSECONDS.toMicros(store.syncNanos()))
                .setJournalBytes(stats.writtenBytes())
                .setJournalBodyBytes(stats.bodyBytes())
                .setJournalFill(stats.journalFill())
                .setCheckpoints(stats.checkpoints())
                .setScrubbedBytes(stats.scrubbedBytes())
                .setScrubPasses(stats.scrubPasses())
                .setTornWriteCut(store.recoveryReport().tornFrame())
                .build();
    }
}
