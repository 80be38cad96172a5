package dev.balsa.log;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of one open data directory, whose logs share its journals. Logs are created and found through {@link
 * LogDirectories}. Thread-safe; no method does I/O.
 */
public interface LogDirectory {
    /**
     * @param usedBytes the size of the logs and of the journals
     * @param availableBytes what can be written before the directory becomes read-only; {@link Long#MAX_VALUE} if
     *     unknown
     */
    record Space(long usedBytes, long availableBytes) {
        private static final long MAX_SPARED_BYTES = 10L << 30;

        /** What a restore may take: it leaves 5 % of the space, and at most 10 GiB, to the writes of clients. */
        public long restorableBytes() {
            return Math.max(0, availableBytes - Math.min(MAX_SPARED_BYTES, usedBytes / 20 + availableBytes / 20));
        }
    }

    Path directory();

    /** A fixed, non-empty list. */
    List<JournalStatus> journals();

    Space space();

    /** The current logs in this directory. */
    List<PartitionLog> logs();

    /** Returns null if the group's log is not in this directory. */
    @Nullable
    PartitionLog log(RaftGroupId group);

    /** The current number of groups. */
    int groupCount();

    /** The size of this directory's logs by topic. */
    Map<String, Long> bytesByTopic();

    /** Indicates which writes the store currently accepts: the worst state of any journal. */
    StoreHealth health();

    /** The known corrupt ranges of all logs. */
    List<CorruptRange> corruption();

    StoreStats stats();

    /** The smoothed fsync latency of the slowest journal, or the age of the fsync in flight if greater. */
    long syncNanos();

    SyncTimes syncTimes();

    /** Makes the replicas decline leadership transfers, for as long as the broker is slower than its peers. */
    void setBrokerSlow(boolean isSlow);

    /** Returns the distinct voter sets that the logs had when the store was opened. */
    Set<List<ReplicaId>> recoveredVoters();

    /** Returns those of {@link #recoveredVoters} that the metadata log had; empty if it is in another directory. */
    Set<List<ReplicaId>> recoveredControllerVoters();

    RecoveryReport recoveryReport();
}
