package dev.balsa.log.replica;

import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.WriterListener;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a {@link ReplicaLog}'s segment writes and checkpoints. Background thread only, including the parallel
 * fsyncs that it waits for.
 */
public final class SegmentState {
    private final ReplicaLog log;
    private long reportedIndex;
    private long reportedStartIndex;
    private long unforcedBytes;
    private long directBytes;
    private boolean paused;
    private boolean hasUnconfirmedCopy;
    private @Nullable SegmentPosition frozenEnd;

    /** The directory, its name and its meta file are synced. */
    boolean directoryDurable;

    SegmentState(ReplicaLog log, RecoveredLog recovered) {
        this.log = log;
        // A checkpoint names a segment only after its directory is durable.
        this.directoryDurable = log.checkpointed.segmentNumber() >= 0;
        this.reportedIndex = recovered.storedIndex();
        this.reportedStartIndex = recovered.baseId().index();
    }

    /** Committed entries that may move to segments, oldest first; none while a truncation or reset is pending. */
    public EntryTail.Front storable(long maxBytes) {
        long commitIndex = log.committed;
        if (log.pendingTruncations.get() > 0 || log.pendingReset.get() != null) {
            return EntryTail.Front.NONE;
        }
        return log.tail.front(log.segments, commitIndex, maxBytes);
    }

    public void onStored(long index) {
        log.storedOffset = log.segments.end().nextOffset();
        log.storedIndex = index;
        log.tail.removeThrough(index);
    }

    /** Reports the stored index to the event loop. Without a listener, the report follows the first write. */
    public void reportStored() {
        WriterListener target = log.listener;
        if (target != null && !hasUnconfirmedCopy && log.storedIndex > reportedIndex) {
            reportedIndex = log.storedIndex;
            target.onStored(log, log.storedIndex);
        }
    }

    /** Notifies the event loop that the log start has advanced; see {@link #reportStored}. */
    public void reportStart() {
        WriterListener target = log.listener;
        SnapshotMetadata snapshot = log.snapshotMetadata();
        if (target != null && !hasUnconfirmedCopy && snapshot.id().index() > reportedStartIndex) {
            reportedStartIndex = snapshot.id().index();
            target.onLogStartAdvanced(log, snapshot);
        }
    }

    /**
     * Suspends the reports to the event loop, which would evict the copied entries before it may apply them, and then
     * read them back.
     */
    public void onCopyStarted() {
        hasUnconfirmedCopy = true;
    }

    /** Resumes the reports once the copy is durable, cancelled or has failed. */
    public void onCopyEnded() {
        hasUnconfirmedCopy = false;
        reportStored();
        reportStart();
    }

    public boolean hasUnconfirmedCopy() {
        return hasUnconfirmedCopy;
    }

    /** Implements {@link ReplicaLog#reopen}. The group has stopped, so no other thread changes the log. */
    public boolean reopen() throws IOException {
        if (isFrozen()) {
            throw new IOException("its files are being moved to orphans/");
        }
        if (log.durableWrites() < log.submittedWrites() || log.pendingReset() != null) {
            return false;
        }
        RecoveredLog recovered = RecoveredLogs.of(
                log.journalState().hardState(), log.snapshotMetadata(), log.segments, log.tail.all(), log.committed);
        // Reports wait for the group's first write, as after a restart.
        log.listener = null;
        reportedIndex = recovered.storedIndex();
        reportedStartIndex = recovered.baseId().index();
        log.recovered = recovered;
        log.host.requestScrub(log);
        return true;
    }

    /** Switches to new segments that start after the snapshot. */
    void onSegmentsReset(LogPrefix snapshot, SegmentedLog newSegments) {
        log.releasedOffset = 0;
        log.segments = newSegments;
        log.storedOffset = snapshot.startOffset();
        log.storedIndex = snapshot.previous().index();
        reportedIndex = log.storedIndex;
        reportedStartIndex = log.storedIndex;
        unforcedBytes = 0;
        // The reset record supersedes all checkpoints of the old segments.
        log.checkpointed = CheckpointedLog.NONE;
        // Keeps a newer reset that arrived in the meantime.
        log.pendingReset.compareAndSet(snapshot, null);
    }

    /** Removes unneeded segments from the front of the log; the next force deletes their files. */
    public boolean retireSegments() throws IOException {
        if (log.recovered != null) {
            // The group is not running yet, so its owner has not declared which entries to retain.
            return false;
        }
        CheckpointedLog bounds = log.checkpointed;
        long startOffset = Math.max(bounds.logStartOffset(), log.obsoleteOffset());
        return log.segments.retire(unpinned(startOffset), log.retainedFromIndex, bounds.segmentNumber());
    }

    /** Whether a newer checkpoint of this group would allow segments to be deleted. */
    public boolean awaitsCheckpointToRetire() {
        SegmentedLog current = log.segments;
        return log.recovered == null
                && current.awaitsCheckpointToRetire(
                        unpinned(Math.max(current.control().logStartOffset(), log.obsoleteOffset())),
                        log.retainedFromIndex);
    }

    private long unpinned(long offset) {
        return log.pinnedOffsets.isEmpty() ? offset : log.pinnedOffsets.stream().reduce(offset, Math::min);
    }

    /** Bytes appended to the segments since their last fsync. */
    public long unforcedBytes() {
        return unforcedBytes;
    }

    public void addUnforcedBytes(long bytes) {
        unforcedBytes += bytes;
    }

    /** Whether a state record could be written without an fsync. */
    public boolean isDurable() {
        return log.segments.isForced() && !needsDirectorySync();
    }

    boolean needsDirectorySync() {
        return !directoryDurable && log.segments.hasSegments();
    }

    public void force() throws IOException {
        log.segments.force();
        unforcedBytes = 0;
    }

    /** Bytes written directly to the segments since the last state record. */
    public long directBytes() {
        return directBytes;
    }

    public void addDirectBytes(long bytes) {
        directBytes += bytes;
    }

    /**
     * Pauses segment writes while a state record is in flight: an entry that left memory now would be durable only in
     * frames that the record supersedes.
     */
    public void pauseForStateRecord() {
        paused = true;
        directBytes = 0;
    }

    public void resume() {
        paused = false;
    }

    public boolean isPaused() {
        return paused;
    }

    /**
     * Precedes appends of entries that may be uncommitted. They also stay in the tail, and no state record covers them,
     * so recovery removes them from the segments unless the log has been dropped.
     */
    void freeze() {
        frozenEnd = committedEnd();
    }

    public boolean isFrozen() {
        return frozenEnd != null;
    }

    /** The end of the committed entries in the segments, for a state record. */
    public SegmentPosition committedEnd() {
        return frozenEnd != null ? frozenEnd : log.segments.end();
    }
}
