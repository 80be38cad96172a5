package dev.balsa.broker.replication.retention;

/**
 * The options of a compacted topic. Ages count from the append time.
 *
 * @param deleteRetentionMs a tombstone stays this long after the values of its key were removed
 * @param minLagMs younger records are not compacted
 * @param maxLagMs older records are compacted regardless of the dirty ratio (KIP-354)
 * @param minDirtyRatio the share of the log's bytes, 0 to 1, that must be cleanable for compaction to start
 */
public record CompactionPolicy(long deleteRetentionMs, long minLagMs, long maxLagMs, double minDirtyRatio) {}
