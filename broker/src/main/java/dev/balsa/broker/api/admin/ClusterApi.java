package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.cluster.health.ClusterHealth;
import dev.balsa.broker.cluster.health.HealthChecker;
import dev.balsa.broker.cluster.health.PartitionHealth;
import dev.balsa.broker.coordinator.CoordinatorRegistry;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.log.JournaledLogStore;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.StoreStats;
import dev.balsa.log.replica.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Cluster health, and the status of this broker's replicas and disks. Any broker serves these, without a
 * controller.
 */
public final class ClusterApi {
    /**
     * @param storedIndex the last index written to a segment
     * @param highWatermark 0 for internal topics
     */
    public record Replica(
            PartitionId partition,
            RaftGroupId group,
            RaftStatus raft,
            long storedIndex,
            long logStartOffset,
            long highWatermark) {}
    /**
     * @param state the name of the log store's health state
     * @param syncNanos the smoothed latency of journal syncs
     * @param tornWriteTruncated whether recovery truncated a torn write at the last start
     */
    public record Directory(
            Path path,
            String state,
            int replicas,
            int corruptRanges,
            StoreStats stats,
            long syncNanos,
            boolean tornWriteTruncated) {}

    private final HealthChecker health;
    private final RaftHost host;
    private final Replicas replicas;
    private final List<CoordinatorRegistry<?, ?>> coordinators;
    private final LogDirectories logs;
    private final AccessControl accessControl;

    public ClusterApi(
            HealthChecker health,
            RaftHost host,
            Replicas replicas,
            List<CoordinatorRegistry<?, ?>> coordinators,
            LogDirectories logs,
            AccessControl accessControl) {
        this.accessControl = accessControl;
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

    /** See {@link HealthChecker#checkTopic}. */
    public CompletableFuture<List<PartitionHealth>> describeReplication(RequestContext context, String topic) {
        return accessControl.ifAllowed(
                context,
                AclOperation.DESCRIBE,
                topic.isEmpty() ? Resource.CLUSTER : Resource.topic(topic),
                () -> health.checkTopic(topic));
    }

    /** @param topic empty for all of this broker's replicas, including that of the metadata log */
    public CompletableFuture<List<Replica>> listReplicas(RequestContext context, String topic) {
        return accessControl.ifAllowed(context, AclOperation.DESCRIBE, Resource.CLUSTER, () -> listReplicas(topic));
    }

    private CompletableFuture<List<Replica>> listReplicas(String topic) {
        List<RaftGroupId> ids = new ArrayList<>(List.of(RaftGroupId.METADATA));
        replicas.all().forEach(replica -> ids.add(replica.group()));
        coordinators.forEach(registry -> registry.all().forEach(coordinator -> ids.add(coordinator.id())));
        List<CompletableFuture<Replica>> statuses = new ArrayList<>();
        for (RaftGroupId id : ids) {
            RaftGroup group = host.group(id);
            if (group != null
                    && (topic.isEmpty() || topic.equals(group.log().descriptor().topic()))) {
                statuses.add(CompletableFuture.supplyAsync(() -> status(group), group::execute));
            }
        }
        return Futures.all(statuses);
    }

    public List<Directory> listDirectories(RequestContext context) throws FailureException {
        accessControl.of(context).require(AclOperation.DESCRIBE, Resource.CLUSTER);
        return logs.stores().stream().map(ClusterApi::directory).toList();
    }

    /** Runs on the group's event loop. */
    private Replica status(RaftGroup group) {
        GroupDescriptor descriptor = group.log().descriptor();
        PartitionReplica replica = replicas.find(descriptor.group());
        PartitionLog log = group.log() instanceof PartitionLog stored ? stored : null;
        return new Replica(
                new PartitionId(descriptor.topic(), descriptor.partition()),
                descriptor.group(),
                group.status(),
                log == null ? 0 : log.storedIndex(),
                log == null ? 0 : log.startOffset(),
                replica == null ? 0 : replica.view().highWatermark());
    }

    private static Directory directory(JournaledLogStore store) {
        int corruptRanges = store.corruptLogs().stream()
                .mapToInt(log -> log.maintenance().corruption().size())
                .sum();
        return new Directory(
                store.directory(),
                store.health().name(),
                store.groupCount(),
                corruptRanges,
                store.stats(),
                store.syncNanos(),
                store.recoveryReport().tornFrame());
    }
}
