package dev.balsa.broker.replication.retention;

import dev.balsa.log.SegmentExtent;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * The retention entries that a partition leader should propose. They take effect on commit, so all replicas act alike,
 * and duplicates are harmless.
 *
 * @param rollSegmentBytes payload of a ROLL entry; 0 for a plain roll, -1 for none
 * @param logStartOffset payload of a LOG_START entry, -1 for none
 */
record RetentionPlan(long rollSegmentBytes, long logStartOffset) {
    static final long NONE = -1;

    boolean rolls() {
        return rollSegmentBytes != NONE;
    }

    boolean advancesLogStart() {
        return logStartOffset != NONE;
    }

    /**
     * @param segments all segments, oldest first, the active one last
     * @param effectiveSegmentBytes the current roll size
     * @param nowMs the time by which records expire
     * @param plausibleUntilMs later append times come from a wrong clock
     */
    static RetentionPlan of(
            List<SegmentExtent> segments,
            RetentionPolicy policy,
            long logStartOffset,
            long effectiveSegmentBytes,
            long nowMs,
            long plausibleUntilMs) {
        List<SegmentExtent> extents = SegmentExtent.withPlausibleTimes(segments, plausibleUntilMs);
        if (extents.isEmpty()) {
            return new RetentionPlan(
                    policy.segmentBytes() != effectiveSegmentBytes ? policy.segmentBytes() : NONE, NONE);
        }
        SegmentExtent active = extents.getLast();
        // A segment that is dated in the future starts to age when its successor begins.
        boolean isAged = active.holdsRecord()
                && (nowMs - active.firstAppendTimeMs() >= policy.segmentMs()
                        || isExpired(active, policy.retentionMs(), nowMs)
                        || isExpired(active, policy.tiering().localRetentionMs(), nowMs)
                        || active.lastAppendTimeMs() > plausibleUntilMs);
        long roll = policy.segmentBytes() != effectiveSegmentBytes ? policy.segmentBytes() : isAged ? 0 : NONE;
        long start = start(extents, SegmentExtent::retainedBytes, policy.retentionMs(), policy.retentionBytes(), nowMs);

        return new RetentionPlan(roll, start > logStartOffset ? start : NONE);
    }

    /** Computes the new log start offset. The active segment is never deleted; once expired, it is rolled first. */
    static long start(
            List<SegmentExtent> extents,
            ToLongFunction<SegmentExtent> size,
            long retentionMs,
            long retentionBytes,
            long nowMs) {
        long total = extents.stream().mapToLong(size).sum();
        long start = extents.getFirst().baseOffset();
        for (SegmentExtent extent : extents.subList(0, extents.size() - 1)) {
            boolean exceedsSize = retentionBytes >= 0 && total - size.applyAsLong(extent) >= retentionBytes;
            if (!exceedsSize && !isExpired(extent, retentionMs, nowMs)) {
                break;
            }
            total -= size.applyAsLong(extent);
            start = extent.nextOffset();
        }
        return start;
    }

    private static boolean isExpired(SegmentExtent extent, long retentionMs, long nowMs) {
        return retentionMs >= 0 && nowMs - extent.lastAppendTimeMs() > retentionMs;
    }
}
