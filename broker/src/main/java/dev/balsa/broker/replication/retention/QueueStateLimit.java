package dev.balsa.broker.replication.retention;

import dev.balsa.log.SegmentExtent;
import java.util.List;

/**
 * Decides when the progress entries in a partition's segments take so much space that they are worth removing before
 * their records expire. All of them are superseded by the saved state of the queues.
 *
 * @param configuredBytes the limit per partition, or 0 for one that follows the size of its records
 */
public record QueueStateLimit(long configuredBytes) {
    private static final long MIN_BYTES = 4 << 20;

    /** A queue that takes small records one by one writes more than they hold, and should not cause their copying. */
    private static final long BYTES_PER_RECORD_BYTE = 4;

    /** @param local the compacted prefix and the segments on this broker's disk, the active one last */
    public boolean isExceeded(List<SegmentExtent> local, RetentionPolicy policy) {
        return local.stream().mapToLong(SegmentExtent::progressBytes).sum() > bytes(local, policy);
    }

    /** Whether removing the entries of the closed segments would not be enough. */
    boolean needsRoll(List<SegmentExtent> local, RetentionPolicy policy) {
        return isExceeded(local, policy)
                && local.getLast().holdsRecord()
                && local.getLast().progressBytes() > bytes(local, policy) / 2;
    }

    private long bytes(List<SegmentExtent> local, RetentionPolicy policy) {
        if (configuredBytes > 0) {
            return configuredBytes;
        }
        long bytes = BYTES_PER_RECORD_BYTE
                * local.stream().mapToLong(SegmentExtent::retainedBytes).sum();
        return Math.max(
                MIN_BYTES,
                policy.retentionBytes() == RetentionPolicy.UNLIMITED
                        ? bytes
                        : Math.min(bytes, policy.retentionBytes()));
    }
}
