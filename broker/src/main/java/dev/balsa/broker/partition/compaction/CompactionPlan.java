package dev.balsa.broker.partition.compaction;

import dev.balsa.broker.partition.state.CompactionState;
import dev.balsa.broker.replication.retention.CompactionPolicy;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.SegmentExtent;
import java.util.List;
import java.util.stream.Stream;

/**
 * The control entries that the leader of a compacted partition should propose.
 *
 * @param rolls whether the active segment has to be closed for {@code max.compaction.lag.ms}
 * @param boundaryOffset at least the committed boundary
 * @param tombstoneOffset at least the committed horizon
 */
record CompactionPlan(boolean rolls, long boundaryOffset, long tombstoneOffset) {
    /** Keeps segments from becoming tiny when the minimum lag is close to the maximum. */
    private static final int MAX_ROLLS_PER_LAG = 10;

    /**
     * The leader's log.
     *
     * @param segments oldest first, the active one last
     * @param limitOffset the boundary must not pass it
     */
    record Log(List<SegmentExtent> segments, CompactedPrefix prefix, long startOffset, long limitOffset) {
        private List<SegmentExtent> closed() {
            return segments.subList(0, Math.max(0, segments.size() - 1));
        }

        /** The end of the last closed segment within the limit, or 0. */
        long closedOffset() {
            return closed().stream()
                    .mapToLong(SegmentExtent::nextOffset)
                    .filter(offset -> offset <= limitOffset)
                    .max()
                    .orElse(0);
        }

        /** The files of the prefix, whose last ones may only have been copied, and the closed segments after it. */
        private List<SegmentExtent> cleanable() {
            return Stream.concat(
                            prefix.extents().stream(),
                            closed().stream().filter(segment -> segment.nextOffset() > prefix.endOffset()))
                    .filter(extent -> extent.nextOffset() > startOffset)
                    .toList();
        }
    }

    static CompactionPlan of(Log log, CompactionState committed, CompactionPolicy policy, ClusterTime time) {
        long expiredOffset =
                log.prefix().cleanOffsetAt(time.expiryMs(policy.deleteRetentionMs()) - policy.deleteRetentionMs());
        long tombstoneOffset = log.prefix().firstTombstoneOffset() < expiredOffset ? expiredOffset : 0;
        return new CompactionPlan(
                rolls(log, committed, policy, time.stampMs()),
                boundary(log, committed.boundaryOffset(), policy, time),
                Math.max(committed.tombstoneOffset(), tombstoneOffset));
    }

    /**
     * Rolls early enough for the segment's last record to reach the minimum lag before its first exceeds the maximum.
     */
    private static boolean rolls(Log log, CompactionState committed, CompactionPolicy policy, long nowMs) {
        if (log.segments().isEmpty()) {
            return false;
        }
        SegmentExtent active = log.segments().getLast();
        long maxAgeMs = Math.max(policy.maxLagMs() - policy.minLagMs(), policy.maxLagMs() / MAX_ROLLS_PER_LAG);
        return active.holdsRecord()
                && active.nextOffset() > Math.max(committed.boundaryOffset(), log.startOffset())
                && isOlder(active, maxAgeMs, nowMs);
    }

    private static long boundary(Log log, long committedOffset, CompactionPolicy policy, ClusterTime time) {
        long boundaryOffset = committedOffset;
        long cleanBytes = 0;
        long dirtyBytes = 0;
        boolean isOverdue = false;
        for (SegmentExtent segment : log.cleanable()) {
            if (segment.nextOffset() <= committedOffset) {
                cleanBytes += segment.sizeBytes();
            } else if (segment.nextOffset() > log.limitOffset()
                    || Math.max(0, time.expiryMs(policy.minLagMs()) - segment.lastAppendTimeMs()) < policy.minLagMs()) {
                break;
            } else {
                boundaryOffset = segment.nextOffset();
                dirtyBytes += segment.sizeBytes();
                isOverdue |= isOlder(segment, policy.maxLagMs(), time.stampMs());
            }
        }
        return isOverdue || dirtyBytes >= policy.minDirtyRatio() * (dirtyBytes + cleanBytes)
                ? boundaryOffset
                : committedOffset;
    }

    /** A segment that a wrong clock has dated in the future must not stop compaction. */
    private static boolean isOlder(SegmentExtent segment, long ageMs, long nowMs) {
        return Math.abs(nowMs - segment.firstAppendTimeMs()) >= ageMs;
    }
}
