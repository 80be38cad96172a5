package dev.balsa.broker.partition;

import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.partition.fetch.ReadPath;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.replication.retention.ControlLog;
import dev.balsa.broker.replication.retention.DerivedState;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.runtime.RaftGroup;

/**
 * The parts of a {@link PartitionReplica} and of its broker that components use. The replica's parts are for its event
 * loop only, which {@code group.execute} reaches.
 *
 * @param control appends the control entries of a leader
 * @param snapshotFile tells how much of the state would survive a crash
 */
public record ReplicaContext(
        RaftGroup group,
        PartitionLog log,
        PartitionId partition,
        PartitionLeadership leadership,
        PartitionState state,
        ReadPath reads,
        ControlLog control,
        DerivedState snapshotFile,
        PartitionDependencies broker) {}
