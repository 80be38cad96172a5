package dev.balsa.broker.tiering;

import dev.balsa.broker.partition.state.CommittedProducers;
import dev.balsa.broker.replication.retention.ControlLog;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The parts of a replica and of its broker that tiered storage uses.
 *
 * @param logStartOffset according to the applied entries
 * @param startsLate whether the replica lacks old records without knowing of their deletion
 */
public record TieredReplica(
        RaftGroup group,
        PartitionLog log,
        CommittedProducers producers,
        ControlLog control,
        LongSupplier logStartOffset,
        BooleanSupplier startsLate,
        RetentionDependencies retention,
        UploadQueue uploads,
        MonotonicClock clock) {}
