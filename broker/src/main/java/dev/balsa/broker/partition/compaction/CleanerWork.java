package dev.balsa.broker.partition.compaction;

import dev.balsa.broker.replication.retention.CompactionPolicy;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.common.net.Backoff;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines what the cleaner has to do for one replica, and remembers failures. Cleaner thread only, except for the
 * getters.
 */
final class CleanerWork {
    private static final Logger LOG = LoggerFactory.getLogger(CleanerWork.class);
    private static final long FIRST_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MAX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

    final CleanableReplica replica;
    private final PartitionLog log;
    private final CleanerSettings settings;
    private volatile @Nullable String failure;
    private long retryAtNanos;
    private int failures;

    CleanerWork(CleanableReplica replica, CleanerSettings settings) {
        this.replica = replica;
        this.log = replica.log();
        this.settings = settings;
    }

    RaftGroupId group() {
        return log.descriptor().group();
    }

    String name() {
        return log.descriptor().topic() + "-" + log.descriptor().partition();
    }

    @Nullable
    String failure() {
        return failure;
    }

    long backlogOffsets() {
        long cleanOffset = Math.max(log.compacted().prefix().cleanOffset(), log.startOffset());
        return Math.max(0, replica.target().boundaryOffset() - cleanOffset);
    }

    FileLimits limits() {
        return FileLimits.of(replica.policy().orElse(null), settings.minFreeBytes());
    }

    /** Returns the offset up to which the prefix has to be copied from peers, or 0. */
    long transferOffset() {
        long endOffset = log.compacted().endOffset();
        long offset = Math.max(replica.snapshotOffset(), log.missingCompactedOffset());
        if (failure != null && !log.corruption().isEmpty()) {
            // Peers that have compacted a corrupt segment can no longer repair it.
            offset = Math.max(offset, replica.target().endOffset());
        }
        if (offset > endOffset) {
            return offset;
        }
        // A pass drops the files below the log start, which needs no peer.
        return log.compacted().isCorruptFrom(log.deletedOffset()) ? endOffset : 0;
    }

    /** Returns null if no pass is due. */
    CleaningPass.@Nullable Goal goal(CleanableReplica.Target target, ClusterTime time) {
        CompactedPrefix prefix = log.compacted().prefix();
        long startOffset = Math.max(prefix.startOffset(), log.deletedOffset());
        long boundaryOffset = target.boundaryOffset() <= log.storedOffset()
                ? target.boundaryOffset()
                : Math.min(target.boundaryOffset(), prefix.endOffset());
        long endOffset = target.endOffset() <= log.storedOffset() ? target.endOffset() : boundaryOffset;
        long lastOffset = Math.max(0, Math.max(log.storedOffset(), prefix.endOffset()) - 1);
        // The leader's horizon is too early for a replica that still served the deleted values recently.
        long horizon = replica.policy()
                .map(RetentionPolicy::compaction)
                .map(CompactionPolicy::deleteRetentionMs)
                .map(ageMs -> prefix.cleanOffsetAt(time.expiryMs(ageMs) - ageMs))
                .map(expired -> Math.min(expired, Math.min(target.tombstoneOffset(), lastOffset)))
                .orElse(0L);
        boolean isDue = boundaryOffset > Math.max(prefix.cleanOffset(), startOffset)
                || endOffset > Math.max(prefix.endOffset(), startOffset)
                || prefix.firstTombstoneOffset() < horizon
                || (!prefix.files().isEmpty() && prefix.files().getFirst().nextOffset() <= startOffset);
        return isDue
                ? new CleaningPass.Goal(
                        startOffset,
                        boundaryOffset,
                        endOffset,
                        horizon,
                        lastOffset,
                        (int) Math.min(settings.memoryBytes(), settings.heap().limitBytes()),
                        limits())
                : null;
    }

    boolean mayRetry(long nowNanos) {
        return failure == null || nowNanos - retryAtNanos >= 0;
    }

    void onSuccess() {
        if (failure != null) {
            LOG.info("Compaction of {} has recovered", name());
        }
        failure = null;
    }

    void onFailure(Exception cause, long nowNanos) {
        if (failure == null) {
            LOG.error("Failed to compact {}; retrying. Other partitions are not affected", name(), cause);
        }
        failures = failure == null ? 1 : failures + 1;
        retryAtNanos = nowNanos + Backoff.exponential(FIRST_RETRY_NANOS, MAX_RETRY_NANOS, failures);
        failure = name() + ": " + (cause instanceof IOException ? cause.getMessage() : cause.toString());
    }
}
