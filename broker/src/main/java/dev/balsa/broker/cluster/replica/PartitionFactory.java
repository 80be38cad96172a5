package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.broker.replication.statemachine.ReplicaFactory;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import java.io.IOException;

/** Runs the replicas of user topics. */
record PartitionFactory(Replicas replicas, PartitionSettings settings, PartitionStateStore producers)
        implements ReplicaFactory {
    @Override
    public void start(PartitionLog log, RaftSettings raft) throws IOException {
        replicas.start(log, settings, raft);
    }

    @Override
    public boolean tryRetire(RaftGroupId group) {
        PartitionReplica replica = replicas.find(group);
        return replica == null || replica.tryRetire();
    }

    @Override
    public boolean isSaving(RaftGroupId group) {
        PartitionReplica replica = replicas.find(group);
        return replica != null && replica.isSaving();
    }

    @Override
    public void stop(RaftGroupId group, Runnable whenStopped) {
        replicas.stop(group, whenStopped);
    }

    @Override
    public void forget(RaftGroupId group) throws IOException {
        producers.delete(group);
    }
}
