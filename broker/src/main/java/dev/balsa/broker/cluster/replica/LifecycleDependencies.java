package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.metadata.ImageStore;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.broker.replication.statemachine.ReplicaFactory;
import dev.balsa.log.LogDirectories;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.Flushable;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Dependencies of {@link ReplicaLifecycle}.
 *
 * @param internalTopics the state machine of each internal topic, by topic name
 * @param randomIds thread-safe; the source of log ids
 * @param worker runs blocking disk I/O serially
 * @param isCaughtUp whether the local metadata has reached this process's registration
 * @param state makes the writes to the saved state of all replicas durable
 * @param hasDiskFailed whether a data directory or the state database has failed permanently
 * @param fatal stops the broker with the given reason
 */
public record LifecycleDependencies(
        ReplicaId self,
        LogDirectories logs,
        Replicas replicas,
        Map<String, ReplicaFactory> internalTopics,
        ImageStore images,
        PartitionStateStore producers,
        PartitionSettings partitionSettings,
        RaftSettings raftSettings,

        MonotonicClock clock,
        LongSupplier randomIds,
        Executor worker,
        BooleanSupplier isCaughtUp,
        Flushable state,
        BooleanSupplier hasDiskFailed,
        Consumer<String> fatal) {}
