package dev.balsa.broker.partition;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.produce.PartitionBudgets;
import dev.balsa.broker.partition.produce.PartitionEntryFactory;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.partition.state.PartitionStateSaver;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.runtime.RaftHost;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The registry of this broker's partition replicas. Thread-safe. */
public final class Replicas {
    private final RaftHost host;
    private final PartitionDependencies dependencies;
    private final PartitionBudgets budgets;
    private final ConcurrentSkipListMap<RaftGroupId, PartitionReplica> byGroup = new ConcurrentSkipListMap<>();
    private final ConcurrentHashMap<PartitionId, PartitionReplica> byPartition = new ConcurrentHashMap<>();
    private final Set<RaftGroupId> withOpenTransactions = new ConcurrentSkipListSet<>();
    private final Set<RaftGroupId> withPendingLoss = new ConcurrentSkipListSet<>();

    public Replicas(RaftHost host, PartitionDependencies dependencies, PartitionBudgets budgets) {
        this.host = host;
        this.dependencies = dependencies;
        this.budgets = budgets;
    }

    /**
     * Loads the saved state and starts the replica, which must not be running. Blocks, so do not call it on an event
     * loop.
     *
     * @throws IOException if the saved state is unreadable; nothing was started
     */
    public PartitionReplica start(PartitionLog log, PartitionSettings settings, RaftSettings raft) throws IOException {
        RaftGroupId group = log.descriptor().group();
        PartitionState state = load(group, settings);
        if (state.appliedIndex() == 0 && log.storedIndex() > 0) {
            dependencies.branches().mark(RareBranch.PRODUCER_STATE_REBUILT);
        }
        // Reads find only entries that were applied or are in segments, so replay any in between.
        long appliedIndex = Math.min(state.appliedIndex(), log.storedIndex());
        // Pin first: once the group runs, the store may delete segments below the log start.
        log.retainFrom(dependencies.states().durableIndex(group) + 1);
        ReplicaHolder holder = new ReplicaHolder();
        host.start(log, raft, new PartitionEntryFactory(dependencies.retention().clock()), appliedIndex, handle -> {
            PartitionReplica replica = new PartitionReplica(
                    handle, log, settings, dependencies, state, budgets, withOpenTransactions, withPendingLoss);
            holder.replica = replica;
            return replica.listener();
        });
        PartitionReplica replica = holder.replica;
        if (replica == null) {
            throw new IllegalStateException("the host started " + group + " without a listener");
        }
        byGroup.put(group, replica);
        // A recreated topic may start while its predecessor is still stopping; the newer group wins.
        byPartition.merge(
                replica.partition(), replica, (one, other) -> one.group().compareTo(other.group()) > 0 ? one : other);
        return replica;
    }

    private PartitionState load(RaftGroupId group, PartitionSettings settings) throws IOException {
        PartitionState state = dependencies.newState(group, settings);
        try {
            state.restore(dependencies.states().load(group));
        } catch (IllegalArgumentException e) {
            throw new IOException("the saved state of " + group + " is unreadable: " + e.getMessage(), e);
        }
        return state;
    }

    /**
     * Fails the replica's pending requests and stops it.
     *
     * @param whenStopped runs after the Raft group's last callback and write, or immediately if it is not running
     */
    public void stop(RaftGroupId group, Runnable whenStopped) {
        PartitionReplica replica = byGroup.remove(group);
        if (replica == null) {
            whenStopped.run();
            return;
        }
        byPartition.remove(replica.partition(), replica);
        replica.stop();
        host.stop(group, whenStopped);
    }

    public @Nullable PartitionReplica find(RaftGroupId group) {
        return byGroup.get(group);
    }

    public @Nullable PartitionReplica find(PartitionId partition) {
        return byPartition.get(partition);
    }

    /** Returns all replicas, ordered by group id. */
    public List<PartitionReplica> all() {
        return List.copyOf(byGroup.values());
    }

    /** Returns the producer state of all replicas, ordered by group id. */
    public List<PartitionStateSaver> producerStates() {
        return byGroup.values().stream().map(PartitionReplica::producerState).toList();
    }

    /** Returns the replicas that have an open transaction, ordered by group id. Does not visit the others. */
    public List<PartitionReplica> withOpenTransactions() {
        return running(withOpenTransactions);
    }

    /** As {@link #withOpenTransactions}, for the replicas with a pending {@link PartitionReplica#stateLoss}. */
    public List<PartitionReplica> withPendingLoss() {
        return running(withPendingLoss);
    }

    private List<PartitionReplica> running(Set<RaftGroupId> groups) {
        return groups.stream().flatMap(group -> Stream.ofNullable(find(group))).toList();
    }

    /** Captures the replica, which can only be constructed inside the host's start callback. */
    private static final class ReplicaHolder {
        private volatile @Nullable PartitionReplica replica;
    }
}
