package dev.balsa.broker.cluster.recovery;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.List;

/**
 * The state of one reachable broker.
 *
 * @param metadataVersion the index up to which it has applied the metadata log
 * @param fenced the data directories that it no longer exchanges Raft messages with
 * @param stopped the Raft groups whose log it has but cannot inspect, because the replica has halted or diverged
 */
public record BrokerInspection(
        ReplicaId directory,
        long metadataVersion,
        List<ReplicaId> fenced,
        List<Survivor> replicas,
        List<RaftGroupId> stopped) {

    public BrokerInspection {
        fenced = List.copyOf(fenced);
        replicas = List.copyOf(replicas);
        stopped = List.copyOf(stopped);
    }

    boolean isActiveController() {
        return replicas.stream().anyMatch(replica -> replica.group().equals(RaftGroupId.METADATA) && replica.serving());
    }
}
