package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.cluster.health.ClusterHealth;
import dev.balsa.broker.cluster.health.HealthChecker;
import dev.balsa.broker.coordinator.CoordinatorRegistry;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogDirectory;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.StoreStats;
import dev.balsa.log.io.FileIo;
import dev.balsa.proto.v1.DataDirectoryStatus;
import dev.balsa.proto.v1.DescribeReplicationRequest;
import dev.balsa.proto.v1.DescribeReplicationResponse;
import dev.balsa.proto.v1.GetClusterRequest;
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
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cluster health, and the status of this broker's replicas and disks. Any broker serves these, without a
 * controller.
 */
public final class ClusterApi {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterApi.class);
    /** The query for the status of one replica, and its result. */
    private static final int REPLICA_BYTES = 512;

    /** @param replicaBytes the size of each replica in the directory, except that of the metadata log */
    public record DirectoryUsage(DataDirectoryStatus status, Map<PartitionId, Long> replicaBytes) {}

    private final BrokerIdentity identity;
    private final boolean isFaultInjectionEnabled;
    private final HealthChecker health;
    private final RaftHost host;
    private final Replicas replicas;
    private final List<CoordinatorRegistry<?, ?>> coordinators;
    private final LogDirectories logs;
    private final FileIo files;
    private final Executor blockingIo;
    private final AccessControl accessControl;

    public ClusterApi(
            BrokerIdentity identity,
            boolean isFaultInjectionEnabled,
            HealthChecker health,
            RaftHost host,
            Replicas replicas,
            List<CoordinatorRegistry<?, ?>> coordinators,
            LogDirectories logs,
            FileIo files,
            Executor blockingIo,
            AccessControl accessControl) {
        this.accessControl = accessControl;
        this.identity = identity;
        this.isFaultInjectionEnabled = isFaultInjectionEnabled;
        this.health = health;
        this.host = host;
        this.replicas = replicas;
        this.coordinators = coordinators;
        this.logs = logs;
        this.files = files;
        this.blockingIo = blockingIo;
    }

    /** See {@link HealthChecker#checkCluster}. */
    CompletableFuture<ClusterHealth> checkHealth(RequestContext context) {
        return accessControl.ifAllowed(context, AclOperation.DESCRIBE, Resource.CLUSTER, () -> health.checkCluster());
    }

    /** Summarizes {@link #checkHealth}. */
    public CompletableFuture<GetClusterResponse> describe(RequestContext context, GetClusterRequest request) {
        return checkHealth(context)
                .thenApplyAsync(
                        cluster -> {
                            GetClusterResponse.Builder response = HealthMessages.cluster(identity, cluster)
                                    .setFaultInjection(isFaultInjectionEnabled);
                            if (request.getIncludeTopics() || request.getIncludePartitions()) {
                                response.addAllTopicDetails(
                                        ReplicationMessages.topics(cluster, request.getIncludePartitions()));
                            }
                            return response.build();
                        },
                        blockingIo);
    }

    /** See {@link HealthChecker#checkTopic}. */
    public CompletableFuture<DescribeReplicationResponse> describeReplication(
            RequestContext context, DescribeReplicationRequest request) {
        String topic = request.getTopic();
        return accessControl.ifAllowed(
                context,
                AclOperation.DESCRIBE,
                topic.isEmpty() ? Resource.CLUSTER : Resource.topic(topic),
                () -> health.checkTopic(topic).thenApply(ReplicationMessages::replication));
    }

    /** Without a topic, lists all of this broker's replicas, including that of the metadata log. */
    public CompletableFuture<ListReplicasResponse> listReplicas(RequestContext context, ListReplicasRequest request) {
        return accessControl
                .ifAllowed(
                        context,
                        AclOperation.DESCRIBE,
                        Resource.CLUSTER,
                        () -> listReplicas(context, request.getTopic()))
                .thenApply(found ->
                        ListReplicasResponse.newBuilder().addAllReplicas(found).build());
    }

    private CompletableFuture<List<ReplicaStatus>> listReplicas(RequestContext context, String topic)
            throws FailureException {
        List<RaftGroupId> ids = new ArrayList<>(List.of(RaftGroupId.METADATA));
        replicas.all().forEach(replica -> ids.add(replica.group()));
        coordinators.forEach(registry -> registry.all().forEach(coordinator -> ids.add(coordinator.id())));
        List<RaftGroup> groups = new ArrayList<>();
        for (RaftGroupId id : ids) {
            RaftGroup group = host.group(id);
            if (group != null
                    && (topic.isEmpty() || topic.equals(group.log().descriptor().topic()))) {
                groups.add(group);
            }
        }
        context.memory().reserveListing((long) REPLICA_BYTES * groups.size());
        return Futures.all(groups.stream()
                .map(group -> CompletableFuture.supplyAsync(() -> status(group), group::execute))
                .toList());
    }

    public CompletableFuture<ListDataDirectoriesResponse> listDirectories(RequestContext context) {
        return inspectDirectories(context, AclOperation.DESCRIBE, this::directory)
                .thenApply(all -> ListDataDirectoriesResponse.newBuilder()
                        .addAllDirectories(all)
                        .build());
    }

    /** Lists this broker's directories with their replicas (KIP-113), without involving the event loops. */
    public CompletableFuture<List<DirectoryUsage>> describeUsage(RequestContext context) {
        return inspectDirectories(context, AclOperation.DESCRIBE, this::usage);
    }

    /** Like {@link #describeUsage}, for a request that assigns replicas to directories. */
    public CompletableFuture<List<DirectoryUsage>> checkPlacement(RequestContext context) {
        return inspectDirectories(context, AclOperation.ALTER, this::usage);
    }

    private <T> CompletableFuture<List<T>> inspectDirectories(
            RequestContext context, AclOperation operation, Function<LogDirectory, T> inspection) {
        return accessControl.ifAllowed(
                context,
                operation,
                Resource.CLUSTER,
                () -> CompletableFuture.supplyAsync(
                        () -> logs.directories().stream().map(inspection).toList(), blockingIo));
    }

    private DirectoryUsage usage(LogDirectory store) {
        Map<PartitionId, Long> sizes = new LinkedHashMap<>();
        for (PartitionLog log : store.logs()) {
            GroupDescriptor replica = log.descriptor();
            if (!replica.group().equals(RaftGroupId.METADATA)) {
                sizes.put(new PartitionId(replica.topic(), replica.partition()), log.sizeBytes());
            }
        }
        return new DirectoryUsage(directory(store), sizes);
    }

    /** Runs on the group's event loop. */
    private ReplicaStatus status(RaftGroup group) {
        GroupDescriptor descriptor = group.log().descriptor();
        PartitionReplica replica = replicas.find(descriptor.group());
        PartitionLog log = group.log() instanceof PartitionLog stored ? stored : null;
        RaftStatus raft = group.status();
        long localOffset = log == null ? 0 : log.startOffset();
        long logStartOffset = replica == null || replica.tiering().remoteSegments() == 0
                ? localOffset
                : replica.view().logStartOffset();
        return ReplicaStatus.newBuilder()
                .setTarget(CommonMessages.target(new PartitionId(descriptor.topic(), descriptor.partition())))
                .setGroupId(descriptor.group().value())
                .setRole(raft.role().name())
                .setTerm(raft.term())
                .setLeaderId(
                        raft.leader() == null
                                ? LeaderAndEpoch.UNKNOWN_ID
                                : raft.leader().brokerId())
                .setFirstIndex(raft.baseIndex() + 1)
                .setLastIndex(raft.lastIndex())
                .setDurableIndex(raft.durableIndex())
                .setCommitIndex(raft.commitIndex())
                .setDirectory(logs.directories().stream()
                        .filter(store -> store.log(group.id()) != null)
                        .map(store -> store.directory().toString())
                        .findFirst()
                        .orElse(""))
                .setSizeBytes(log == null ? 0 : log.sizeBytes())
                .setStoredIndex(log == null ? 0 : log.storedIndex())
                .setLogStartOffset(logStartOffset)
                .setHighWatermark(replica == null ? 0 : replica.view().highWatermark())
                .build();
    }

    private DataDirectoryStatus directory(LogDirectory store) {
        StoreStats stats = store.stats();
        var status = DataDirectoryStatus.newBuilder().setTotalBytes(-1).setUsableBytes(-1);
        try {
            status.setTotalBytes(files.totalBytes(store.directory()))
                    .setUsableBytes(files.usableBytes(store.directory()));
        } catch (IOException e) {
            LOG.warn("Cannot read the free space of {}", store.directory(), e);
        }
        return status.setPath(store.directory().toString())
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
