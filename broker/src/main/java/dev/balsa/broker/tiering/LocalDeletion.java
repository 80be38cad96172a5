package dev.balsa.broker.tiering;

import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.replication.retention.DerivedState;
import dev.balsa.log.PartitionLog;

/**
 * Lets the log delete the segments that the leader has released, once this replica's snapshot file lists them. After a
 * crash, the replica then never mistakes its first local offset for the log start. Event loop only.
 */
final class LocalDeletion {
    private final PartitionLog log;
    private final PartitionState state;
    private final TieringSection section;
    private final DerivedState snapshotFile;
    private long reportedOffset;
    private long pendingOffset;
    private long pendingIndex;
    private long durableOffset;

    LocalDeletion(PartitionLog log, PartitionState state, DerivedState snapshotFile) {
        this.log = log;
        this.state = state;
        this.section = state.section(TieringSection.class);
        this.snapshotFile = snapshotFile;
    }

    /** Adopts a committed local start offset whose entry this replica lacks, as far as it knows the remote segments. */
    void onReported(long localStartOffset) {
        reportedOffset = Math.min(localStartOffset, section.remote().endOffset());
    }

    /** Forgets the positions of a state that has been replaced. */
    void reset() {
        reportedOffset = 0;
        pendingOffset = 0;
        pendingIndex = 0;
        durableOffset = 0;
    }

    /** Returns whether there is nothing to wait for. */
    boolean poll() {
        long releasedOffset = Math.max(section.remote().localStartOffset(), reportedOffset);
        if (releasedOffset == 0 || releasedOffset <= log.startOffset()) {
            return true;
        }
        if (snapshotFile.durableIndex() >= pendingIndex) {
            durableOffset = pendingOffset;
            pendingOffset = releasedOffset;
            pendingIndex = releasedOffset > durableOffset ? state.appliedIndex() : 0;
        }
        if (pendingIndex > 0) {
            snapshotFile.flushSoon();
        }
        boolean isStored = log.storedOffset() >= releasedOffset;
        log.releaseBefore(durableOffset);
        return isStored && durableOffset >= releasedOffset;
    }
}
