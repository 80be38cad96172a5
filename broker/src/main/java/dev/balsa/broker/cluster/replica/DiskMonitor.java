package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.replication.DiskStats;
import dev.balsa.log.CorruptRange;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.StoreHealth;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Monitors disk health and triggers the repair of corrupt ranges. Call {@link #poll} from one thread; the getters are
 * thread-safe.
 */
public final class DiskMonitor {
    private final LogDirectories logs;
    private final Supplier<@Nullable String> stateFailure;
    private final Consumer<String> fatal;
    private final List<DirectoryMonitor> directories;
    private final RangeRepair repair;
    private boolean isStateFailureReported;

    /**
     * @param nodes supplies the ids of the nodes with a known address
     * @param entries reads from other brokers
     * @param worker runs blocking repairs
     * @param stateFailure supplies the state database's permanent failure, or null
     * @param fatal stops the broker; failed log stores report to it directly
     */
    public DiskMonitor(
            int brokerId,
            LogDirectories logs,
            MetadataSource metadata,
            Supplier<Set<Integer>> nodes,
            RepairPeers entries,
            Executor worker,
            MonotonicClock clock,
            Supplier<@Nullable String> stateFailure,
            Consumer<String> fatal) {
        this.logs = logs;
        this.stateFailure = stateFailure;
        this.fatal = fatal;
        this.directories = logs.directories().stream()
                .map(store -> new DirectoryMonitor(store, clock))
                .toList();
        this.repair = new RangeRepair(
                logs, group -> repairSources(metadata.image(), nodes.get(), brokerId, group), entries, worker, clock);
    }

    /**
     * Returns the other brokers with a replica of the Raft group, or all other nodes if the image does not list the
     * group. An image that stops at corrupt metadata entries may not list any broker yet.
     */
    private static List<Integer> repairSources(
            MetadataImage image, Set<Integer> nodes, int brokerId, RaftGroupId group) {
        PartitionAssignment assignment = image.partition(group);
        List<Integer> holders = assignment == null
                ? List.copyOf(nodes)
                : assignment.partition().replicas().stream()
                        .map(ReplicaId::brokerId)
                        .toList();
        return holders.stream().filter(id -> id != brokerId).toList();
    }

    /** Cheap enough to call on every tick. */
    public void poll() {
        String failed = stateFailure.get();
        if (failed != null && !isStateFailureReported) {
            isStateFailureReported = true;
            fatal.accept(failed);
        }
        directories.forEach(DirectoryMonitor::poll);
        repair.poll(corruptRanges());
    }

    private List<CorruptRange> corruptRanges() {
        return directories.stream()
                .flatMap(directory -> directory.corruptRanges().stream())
                .toList();
    }

    /** Returns the health of the least healthy data directory. */
    public StoreHealth health() {
        return logs.health();
    }

    /** Returns the permanent failure of a data directory or the state database, or null. */
    public @Nullable String failure() {
        String logFailure = logs.failure();
        return logFailure == null ? stateFailure.get() : logFailure;
    }

    /** Asks the stores, since the last poll may precede the end of a scrub pass. */
    public DiskStats stats() {
        int corruptRanges = logs.directories().stream()
                .mapToInt(store -> store.corruption().size())
                .sum();
        return new DiskStats(health().name(), corruptRanges, repair.repaired());
    }
}
