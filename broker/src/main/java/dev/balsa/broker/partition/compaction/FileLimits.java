package dev.balsa.broker.partition.compaction;

import dev.balsa.broker.replication.retention.RetentionPolicy;
import org.jspecify.annotations.Nullable;

/**
 * Limits on the compacted files of one partition.
 *
 * @param maxBytes a file ends before it would exceed this size, unless it is empty
 * @param maxSpanMs the largest difference of append times in a file. Retention deletes whole files, so a file that kept
 *     gaining new records would never expire
 * @param minFreeBytes disk space that writes leave free
 */
record FileLimits(long maxBytes, long maxSpanMs, long minFreeBytes) {
    /** Also bounds the work that an interrupted pass or transfer loses. */
    private static final long MAX_BYTES = 64 << 20;

    private static final int FILES_PER_RETENTION_PERIOD = 8;

    /** @param policy null if it is unknown */
    static FileLimits of(@Nullable RetentionPolicy policy, long minFreeBytes) {
        if (policy == null) {
            return new FileLimits(MAX_BYTES, Long.MAX_VALUE, minFreeBytes);
        }
        return new FileLimits(
                Math.min(MAX_BYTES, policy.segmentBytes()),
                policy.retentionMs() < 0 ? Long.MAX_VALUE : policy.retentionMs() / FILES_PER_RETENTION_PERIOD,
                minFreeBytes);
    }

    boolean allows(long sizeBytes, long spanMs) {
        return sizeBytes <= maxBytes && spanMs <= maxSpanMs;
    }
}
