package dev.balsa.broker.replication.retention;

import org.jspecify.annotations.Nullable;

/**
 * A topic's retention and segment rolling settings.
 *
 * @param retentionMs records older than this, by append time, may be deleted; -1 for unlimited
 * @param retentionBytes the oldest segments may be deleted while at least this many bytes remain; -1 for unlimited
 * @param segmentBytes a segment rolls before it would exceed this size
 * @param segmentMs a segment rolls when its first entry reaches this age
 * @param compaction null unless the topic is compacted
 */
public record RetentionPolicy(
        long retentionMs,
        long retentionBytes,
        long segmentBytes,
        long segmentMs,
        @Nullable CompactionPolicy compaction,
        TieringPolicy tiering) {
    public static final long UNLIMITED = -1;

    public RetentionPolicy {
        if (retentionMs < UNLIMITED || retentionBytes < UNLIMITED || segmentBytes < 1 || segmentMs < 1) {
            throw new IllegalArgumentException("retention out of range: " + retentionMs + " ms, " + retentionBytes
                    + " bytes, segments of " + segmentBytes + " bytes, " + segmentMs + " ms");
        }
    }

    /** The policy of a log that is neither compacted nor tiered. */
    public RetentionPolicy(long retentionMs, long retentionBytes, long segmentBytes, long segmentMs) {
        this(retentionMs, retentionBytes, segmentBytes, segmentMs, null, TieringPolicy.OFF);
    }
}
