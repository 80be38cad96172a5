package dev.balsa.broker.partition;

import dev.balsa.broker.replication.reassignment.TargetAssignment;
import dev.balsa.broker.partition.compaction.LogCleaner;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.partition.producerstate.ProducerStateStore;
import dev.balsa.broker.replication.retention.RetentionPorts;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Dependencies of partition replicas.
 *
 * @param coldReads runs blocking segment reads; throws {@link java.util.concurrent.RejectedExecutionException} when
 *     full
 */
public record PartitionPorts(
        MonotonicClock clock,
        ProducerStateStore producerStates,
        LeadershipListener leadership,
        Executor coldReads,
        Function<GroupId, TargetAssignment> targetAssignments,
        Function<GroupId, ProducePolicy> producePolicies,
        RetentionPorts retention,
        LogCleaner cleaner) {}
