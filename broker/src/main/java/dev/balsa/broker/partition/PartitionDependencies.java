package dev.balsa.broker.partition;

import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.compaction.LogCleaner;
import dev.balsa.broker.partition.fetch.ReadPools;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.partition.state.CommittedProducers;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.broker.replication.reassignment.TargetAssignment;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Dependencies of partition replicas.
 *
 * @param coldReads runs blocking segment reads
 * @param features each adds a component to every replica, and may add a section to its state
 */
public record PartitionDependencies(
        MonotonicClock clock,
        PartitionStateStore states,
        LeadershipListener leadership,
        ReadPools coldReads,
        Function<RaftGroupId, TargetAssignment> targetAssignments,
        Function<RaftGroupId, ProducePolicy> producePolicies,
        RetentionDependencies retention,
        LogCleaner cleaner,
        List<PartitionFeature> features,
        RareBranches branches) {
    /** Returns an empty state with the sections of all features. */
    PartitionState newState(RaftGroupId group, PartitionSettings settings) {
        return new PartitionState(
                new CommittedProducers(settings.producerExpiryMs(), states, group),
                features.stream()
                        .map(PartitionFeature::newSection)
                        .flatMap(Optional::stream)
                        .toList());
    }
}
