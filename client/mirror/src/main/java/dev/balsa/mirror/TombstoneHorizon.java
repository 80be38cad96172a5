package dev.balsa.mirror;

import org.jspecify.annotations.Nullable;

/**
 * Tells whether the copy of a compacted partition may have missed a tombstone. The source keeps one for {@code
 * delete.retention.ms}, so a copy that always catches up within that time misses none. Times are Unix times in ms.
 */
final class TombstoneHorizon {
    /** As the stored time, it makes the next process audit the topic. */
    static final long LONG_AGO_MS = 1;

    private record Checkpoint(long atMs, long sourceEndOffset) {}

    private long syncedAtMs;
    private @Nullable Checkpoint checkpoint;
    private boolean hasPassedGap;
    private boolean isInDoubt;
    private boolean isAuditDue;
    private boolean wasAudited;

    TombstoneHorizon(long syncedAtMs) {
        this.syncedAtMs = syncedAtMs;
    }

    /** Returns a time of which the copy has every tombstone that it needs. */
    long syncedAtMs() {
        return isInDoubt || isAuditDue ? LONG_AGO_MS : syncedAtMs;
    }

    boolean isInDoubt() {
        return isInDoubt;
    }

    /** A copy without records needs no tombstone. */
    void onEmpty(long atMs) {
        syncedAtMs = atMs;
    }

    /** The copy has grown by offsets that may have no record. */
    void onGap() {
        hasPassedGap = true;
    }

    /** Requires an audit, however little time has passed. */
    void onDoubt() {
        isInDoubt = true;
    }

    /** @param atMs a time before the end was read */
    void onSourceEnd(long atMs, long endOffset) {
        if (checkpoint == null) {
            checkpoint = new Checkpoint(atMs, endOffset);
        }
    }

    /** Advances if the copy has caught up in time, and returns whether only an audit can advance it instead. */
    boolean advance(long copyEndOffset, long nowMs, long retentionMs) {
        boolean isLate = isInDoubt || (hasPassedGap && nowMs - syncedAtMs >= retentionMs);
        if (checkpoint != null && copyEndOffset >= checkpoint.sourceEndOffset()) {
            isAuditDue |= isLate;
            if (!isAuditDue) {
                hasPassedGap = false;
                passCheckpoint();
            }
        }
        return isAuditDue;
    }

    boolean awaitsFirstAudit() {
        return isAuditDue && !wasAudited;
    }

    void onAuditStarted() {
        hasPassedGap = false;
        isInDoubt = false;
    }

    void onAuditPassed() {
        isAuditDue = false;
        wasAudited = true;
        passCheckpoint();
    }

    private void passCheckpoint() {
        if (checkpoint != null) {
            syncedAtMs = checkpoint.atMs();
            checkpoint = null;
        }
    }
}
