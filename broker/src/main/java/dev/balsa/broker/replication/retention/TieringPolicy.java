package dev.balsa.broker.replication.retention;

import dev.balsa.log.SegmentExtent;
import java.util.List;

/**
 * A topic's options for tiered storage.
 *
 * @param localRetentionMs as {@link RetentionPolicy#retentionMs}, for the local copies of remote segments
 * @param localRetentionBytes likewise
 */
public record TieringPolicy(Mode mode, long localRetentionMs, long localRetentionBytes) {
    public static final TieringPolicy OFF = new TieringPolicy(Mode.OFF);

    /** What the leader does about remote segments. */
    public enum Mode {
        /** Uploads closed segments. */
        UPLOAD,
        /** Keeps the remote segments that exist. */
        READ_ONLY,
        /** Forgets them once they hold no record's only copy. */
        OFF,
        /** As {@link #OFF}, but deletes those records at once. */
        DELETE
    }

    /** A policy that deletes no local copy. */
    public TieringPolicy(Mode mode) {
        this(mode, RetentionPolicy.UNLIMITED, RetentionPolicy.UNLIMITED);
    }

    /**
     * Returns the offset before which segments are beyond the local retention, whether they are remote or not.
     *
     * @param extents the local segments, oldest first, the active one last
     */
    public long expiredOffset(List<SegmentExtent> extents, long nowMs, long plausibleUntilMs) {
        return extents.isEmpty()
                ? 0
                : RetentionPlan.start(
                        SegmentExtent.withPlausibleTimes(extents, plausibleUntilMs),
                        SegmentExtent::sizeBytes,
                        localRetentionMs,
                        localRetentionBytes,
                        nowMs);
    }
}
