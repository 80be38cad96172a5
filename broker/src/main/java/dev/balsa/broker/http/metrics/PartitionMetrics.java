package dev.balsa.broker.http.metrics;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.peer.transport.TcpPeerTransport;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.ReplicaStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Counts partitions and replicas by their state. A count visits every partition, so it is repeated only after the
 * metadata, a leader, a replica's state or a broker's reachability has changed. Thread-safe.
 */
public final class PartitionMetrics implements MetricSource {
    private record Inputs(long metadata, long replicas, long leaders, List<Integer> alive, List<Integer> connected) {}

    private final BrokerIdentity identity;
    private final MetadataSource metadata;
    private final MultiRaftHost host;
    private final TcpPeerTransport transport;
    private final KnownLeaders leaders;
    private final IntPredicate isAlive;
    private @Nullable Inputs counted;
    private Samples counts = new Samples();

    /** @param isAlive tests a broker id against the controller's last report */
    public PartitionMetrics(
            BrokerIdentity identity,
            MetadataSource metadata,
            MultiRaftHost host,
            TcpPeerTransport transport,
            KnownLeaders leaders,
            IntPredicate isAlive) {
        this.identity = identity;
        this.metadata = metadata;
        this.host = host;
        this.transport = transport;
        this.leaders = leaders;
        this.isAlive = isAlive;
    }

    @Override
    public synchronized void collect(Samples samples) {
        MetadataImage image = metadata.image();
        Inputs inputs = inputs(image);
        if (!inputs.equals(counted)) {
            counts = count(image);
            // Reachability has no version: a count that saw it change must not pass for the earlier state.
            counted = inputs.equals(inputs(image)) ? inputs : null;
        }
        samples.addAll(counts);
    }

    private Inputs inputs(MetadataImage image) {
        return new Inputs(
                image.version(),
                host.replicaStatsVersion(),
                leaders.version(),
                image.brokers().keySet().stream().filter(isAlive::test).toList(),
                image.brokers().keySet().stream().filter(transport::isConnected).toList());
    }

    private Samples count(MetadataImage image) {
        Samples samples = new Samples();
        Map<RaftGroupId, ReplicaStats> replicas = host.replicaStats();
        ReplicaStats controller = replicas.remove(RaftGroupId.METADATA);
        if (controller != null) {
            samples.add(Metric.CONTROLLER_ACTIVE, controller.role() == Role.LEADER ? 1 : 0);
            samples.add(Metric.CONTROLLER_VOTERS_OUT_OF_SYNC, controller.voters() - controller.inSyncVoters());
        }
        collectPartitions(samples, image, replicas);
        collectRoles(samples, replicas);
        return samples;
    }

    private void collectPartitions(Samples samples, MetadataImage image, Map<RaftGroupId, ReplicaStats> replicas) {
        int leaderless = 0;
        int underReplicated = 0;
        int reassigning = 0;
        for (PartitionAssignment assignment : image.partitions().values()) {
            if (image.backups().isRestoring(assignment.topic())) {
                continue;
            }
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

    private static void collectRoles(Samples samples, Map<RaftGroupId, ReplicaStats> replicas) {
        Map<Role, Integer> counts =
                new HashMap<>(Map.of(Role.LEADER, 0, Role.FOLLOWER, 0, Role.CANDIDATE, 0, Role.HALTED, 0));
        for (ReplicaStats replica : replicas.values()) {
            counts.merge(replica.role() == Role.PRE_CANDIDATE ? Role.CANDIDATE : replica.role(), 1, Integer::sum);
        }
        counts.forEach((role, count) -> samples.add(Metric.REPLICAS, count, Samples.label(role)));
    }
}
