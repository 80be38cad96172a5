package dev.balsa.broker.partition;

import dev.balsa.broker.partition.compaction.LogCleaner;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.partition.producerstate.ProducerStateStore;
import dev.balsa.broker.replication.reassignment.TargetAssignment;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Dependencies of partition replicas.
 *
 * @param coldReads runs blocking segment reads; throws {@link java.util.concurrent.RejectedExecutionException} when
 *     full
 */
public record PartitionDependencies(
        MonotonicClock clock,
        ProducerStateStore producerStates,
        LeadershipListener leadership,
        Executor coldReads,
        Function<RaftGroupId, TargetAssignment> targetAssignments,
        Function<RaftGroupId, ProducePolicy> producePolicies,
        RetentionDependencies retention,
        LogCleaner cleaner) {}
