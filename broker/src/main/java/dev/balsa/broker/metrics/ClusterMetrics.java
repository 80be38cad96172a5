package dev.balsa.broker.metrics;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.KnownLeaders;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.peer.transport.GrpcPeerTransport;
import dev.balsa.broker.peer.transport.TransportCounters;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.ElectionCounts;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.ReplicaStats;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Reports this node's view of brokers, leaders and replication.
 *
 * @param isAlive tests a broker id against the controller's last report
 * @param reachesController whether that report is current
 */
public record ClusterMetrics(
        BrokerIdentity identity,
        MetadataSource metadata,
        MultiRaftHost host,
        GrpcPeerTransport transport,
        KnownLeaders leaders,
        IntPredicate isAlive,
        BooleanSupplier reachesController)
        implements MetricSource {
    @Override
    public void collect(Samples samples) {
        MetadataImage image = metadata.image();
        IntPredicate liveness = reachesController.getAsBoolean()
                ? isAlive
                : id -> id == identity.brokerId() || transport.isConnected(id);
        long alive = image.brokers().keySet().stream().filter(liveness::test).count();
        samples.add(Metric.NODE, 1, identity.clusterId(), Integer.toString(identity.brokerId()));
        samples.add(Metric.BROKERS, (double) alive, "alive");
        samples.add(Metric.BROKERS, (double) (image.brokers().size() - alive), "down");
        samples.add(Metric.METADATA_INDEX, (double) image.version());
        samples.add(Metric.TOPICS, image.topics().size());
        samples.add(Metric.PARTITIONS, image.partitions().size());

        Map<GroupId, ReplicaStats> replicas = host.replicaStats();
        ReplicaStats controller = replicas.remove(GroupId.METADATA);
        if (controller != null) {
            samples.add(Metric.CONTROLLER_ACTIVE, controller.role() == Role.LEADER ? 1 : 0);
            samples.add(Metric.CONTROLLER_VOTERS_OUT_OF_SYNC, controller.voters() - controller.inSyncVoters());
        }
        collectPartitions(samples, image, replicas);
        collectRoles(samples, replicas);
        collectRaft(samples);
    }

    private void collectPartitions(Samples samples, MetadataImage image, Map<GroupId, ReplicaStats> replicas) {
        int leaderless = 0;
        int underReplicated = 0;
        int reassigning = 0;
        for (PartitionAssignment assignment : image.partitions().values()) {
            PartitionImage partition = assignment.partition();
            ReplicaStats local = replicas.get(partition.group());
            leaderless += hasLeader(partition, local) ? 0 : 1;
            reassigning += partition.target().isEmpty() ? 0 : 1;
            if (local != null && local.role() == Role.LEADER && isUnderReplicated(partition, local)) {
                underReplicated++;
            }
        }
        samples.add(Metric.PARTITIONS_LEADERLESS, leaderless);
        samples.add(Metric.PARTITIONS_UNDER_REPLICATED, underReplicated);
        samples.add(Metric.PARTITIONS_REASSIGNING, reassigning);
    }

    /** A local voter knows best: the leadership table keeps a leader that has stepped down without a successor. */
    private boolean hasLeader(PartitionImage partition, @Nullable ReplicaStats local) {
        if (local != null
                && local.role() != Role.HALTED
                && partition.replicas().contains(local.log().descriptor().self())) {
            return local.knowsLeader();
        }
        return leaders.leader(partition.group()).isKnown();
    }

    private boolean isUnderReplicated(PartitionImage partition, ReplicaStats leader) {
        // A reassignment to fewer replicas removes voters before the metadata says so.
        int required = Math.min(partition.replicas().size(), partition.brokers().size());
        return leader.inSyncVoters() < Math.max(required, leader.voters())
                || partition.replicas().stream()
                        .map(ReplicaId::brokerId)
                        .anyMatch(id -> id != identity.brokerId() && !transport.isConnected(id));
    }

    private static void collectRoles(Samples samples, Map<GroupId, ReplicaStats> replicas) {
        Map<Role, Integer> counts =
                new HashMap<>(Map.of(Role.LEADER, 0, Role.FOLLOWER, 0, Role.CANDIDATE, 0, Role.HALTED, 0));
        for (ReplicaStats replica : replicas.values()) {
            counts.merge(replica.role() == Role.PRE_CANDIDATE ? Role.CANDIDATE : replica.role(), 1, Integer::sum);
        }
        counts.forEach((role, count) -> samples.add(Metric.REPLICAS, count, Samples.label(role)));
    }

    private void collectRaft(Samples samples) {
        ElectionCounts elections = host.elections();
        samples.add(Metric.RAFT_ELECTIONS, (double) elections.won(), "won");
        samples.add(Metric.RAFT_ELECTIONS, (double) elections.lost(), "lost");
        TransportCounters.Snapshot peers = transport.counters().snapshot();
        samples.add(Metric.PEER_CONNECTIONS_LOST, (double) peers.connectionsLost());
        samples.add(Metric.PEER_MESSAGES_DROPPED, (double) peers.droppedNotConnected(), "not_connected");
        samples.add(Metric.PEER_MESSAGES_DROPPED, (double) peers.droppedQueueFull(), "queue_full");
    }
}
