package dev.balsa.log;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.segment.CorruptRange;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.LogJournal;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The log of one Raft replica: its segments, in-memory tail and journal bookkeeping. The event loop submits writes and
 * commit indexes, the journal thread applies durable writes, and the background thread moves entries to segments.
 * Fields are grouped by owning thread.
 */
final class ReplicaLog implements PartitionLog, LogMaintenance {
    /** Callbacks into the owning store. */
    interface Host {
        /** Signals that there may be entries to store and a commit hint to write. Thread-safe, non-blocking. */
        void onCommitAdvanced(ReplicaLog group);

        /** Reports a failed segment read. Thread-safe, non-blocking. */
        void requestScrub(ReplicaLog group);

        List<CorruptRange> repair(ReplicaLog group, List<Entry> entries) throws IOException;

        /** The disk state shared by all groups. */
        DiskState disk();

        LogJournal journal();
    }

    private final GroupDescriptor descriptor;
    private volatile SegmentedLog segments;
    private final EntryTail tail;
    private final Host host;

    // Event loop.
    private volatile @Nullable RecoveredLog recovered;
    private long lastSubmittedIndex;

    // Shared between the event loop and the store's threads.
    private volatile long committed;
    private volatile @Nullable StoreWriter writer;
    /** A log reset (snapshot install) that is durable in the journal but not yet applied to the segments. */
    private final AtomicReference<@Nullable LogPrefix> pendingReset = new AtomicReference<>();

    private final AtomicInteger resetCount = new AtomicInteger();

    private volatile long retainedFromIndex = Long.MAX_VALUE;

    private volatile CheckpointedLog checkpointed;

    /**
     * Truncations and resets submitted but not yet applied. While nonzero, the commit index may refer to entries that
     * will replace those in the tail, so it must not be used.
     */
    private final AtomicInteger pendingTruncations = new AtomicInteger();

    final AtomicBoolean awaitsStore = new AtomicBoolean();
    final AtomicBoolean awaitsHint = new AtomicBoolean();

    // Journal thread.
    private HardState hardState;
    private long lastDurableIndex;
    private long hintedIndex;
    long plannedIn;

    // Background thread; any thread may read the indexes.
    private volatile long storedIndex;
    private volatile long storedOffset;
    private long reportedIndex;
    private long reportedStartIndex;
    long unforcedBytes;
    long directBytes; // Written directly to segments since the last state record.

    boolean statePending;
    boolean stateRequested;
    boolean directoryDurable;
    boolean nameDurable; // The parent directories are synced; the contents may not be.

    /** First frame that recovery would need for this group. */
    private volatile long neededLsn;

    private volatile boolean dropped;

    volatile boolean servesReaders = true;

    /** A read has failed, and the extent of the corruption is not yet known. */
    private volatile boolean corruptionSuspected;

    ReplicaLog(
            GroupDescriptor descriptor,
            SegmentedLog segments,
            EntryTail tail,
            RecoveredLog recovered,
            long neededLsn,
            CheckpointedLog checkpointed,
            Host host) {
        this.descriptor = descriptor;
        this.segments = segments;
        this.tail = tail;
        this.host = host;
        this.recovered = recovered;
        this.hardState = recovered.hardState();
        this.lastSubmittedIndex = recovered.lastIndex();
        this.lastDurableIndex = recovered.lastIndex();
        this.committed = recovered.commitHint();
        this.hintedIndex = recovered.commitHint();
        SegmentPosition end = segments.end();
        this.storedIndex = recovered.storedIndex();
        this.storedOffset = end.nextOffset();
        this.reportedIndex = recovered.storedIndex();
        this.reportedStartIndex = recovered.baseId().index();
        this.neededLsn = neededLsn;
        this.checkpointed = checkpointed;
    }

    // ---- event loop ----

    @Override
    public GroupDescriptor descriptor() {
        return descriptor;
    }

    @Override
    public RecoveredLog recovered() {
        RecoveredLog result = recovered;
        if (result == null) {
            throw new IllegalStateException("the recovered state of " + descriptor.group() + " was already taken");
        }
        recovered = null;
        return result;
    }

    @Override
    public void onCommitted(long commitIndex) {
        if (commitIndex > committed) {
            committed = commitIndex;
            host.onCommitAdvanced(this);
        }
    }

    /** Validates a log reset against the commit index; the write's entries follow the snapshot. */
    void submitReset(LogPrefix snapshot, Persist write, StoreWriter submitter) {
        long snapshotIndex = snapshot.previous().index();
        if (write.truncateFrom() > 0 || snapshotIndex < committed || snapshotIndex < 1) {
            throw new IllegalArgumentException(descriptor.group() + ": cannot reset the log to snapshot "
                    + snapshot.previous() + ", committed up to " + committed);
        }
        lastSubmittedIndex = snapshotIndex;
        pendingTruncations.incrementAndGet();
        committed = snapshotIndex;
        submit(write, submitter);
    }

    /** Validates a write against the event loop's view of the log, before it reaches the journal. */
    void submit(Persist write, StoreWriter submitter) {
        long last = lastSubmittedIndex;
        if (write.truncateFrom() > 0) {
            if (write.truncateFrom() <= committed) {
                throw new IllegalArgumentException(descriptor.group() + ": cannot truncate from " + write.truncateFrom()
                        + ", committed up to " + committed);
            }
            last = Math.min(last, write.truncateFrom() - 1);
        }
        for (Entry entry : write.entries()) {
            if (entry.index() != last + 1) {
                throw new IllegalArgumentException(
                        descriptor.group() + ": entry " + entry + " cannot follow index " + last);
            }
            last = entry.index();
        }
        lastSubmittedIndex = last;
        if (write.truncateFrom() > 0) {
            pendingTruncations.incrementAndGet();
        }
        if (writer != submitter) {
            writer = submitter;
            // The next round reports entries that were stored before a listener was attached.
            host.onCommitAdvanced(this);
        }
    }

    // ---- journal thread ----

    /** Applies a durable reset record. No entry can be stored until the segments are reset too. */
    void onResetDurable(LogPrefix snapshot, long lsn) {
        tail.clear();
        lastDurableIndex = snapshot.previous().index();
        hintedIndex = lastDurableIndex;
        pendingReset.set(snapshot); // First, so that a thread that sees the new count also sees the reset.
        resetCount.incrementAndGet();
        neededLsn = lsn;
        pendingTruncations.decrementAndGet();
        host.onCommitAdvanced(this);
    }

    /** Applies a durable write part to the hard state and the tail. */
    void onWriteDurable(PendingWrite.Part part, boolean areDirect, long lsn) {
        Persist write = part.pending().write();
        List<Entry> entries = part.entries();
        if (part.head()) {
            HardState state = write.hardState();
            if (state != null) {
                hardState = state;
            }
            if (write.truncateFrom() > 0) {
                tail.truncate(write.truncateFrom());
                lastDurableIndex = Math.min(lastDurableIndex, write.truncateFrom() - 1);
            }
        }
        if (!entries.isEmpty()) {
            tail.append(entries, lsn, areDirect);
            lastDurableIndex = entries.getLast().index();
        }
        if (part.head() && write.truncateFrom() > 0) {
            pendingTruncations.decrementAndGet();
        }
        if (committed > storedIndex) {
            host.onCommitAdvanced(this);
        }
    }

    long lastDurableIndex() {
        return lastDurableIndex;
    }

    HardState hardState() {
        return hardState;
    }

    long hintedIndex() {
        return hintedIndex;
    }

    /** The highest commit index that may be journaled now; covers only locally durable entries. */
    long hintableIndex() {
        long commitIndex = committed;
        if (pendingTruncations.get() > 0) {
            return hintedIndex;
        }
        return Math.max(hintedIndex, Math.min(commitIndex, lastDurableIndex));
    }

    void onHintWritten(long index) {
        hintedIndex = index;
    }

    boolean hasMoreToHint() {
        return committed > hintedIndex;
    }

    void onStateDurable(long sinceLsn, CheckpointedLog state) {
        tail.moveTo(sinceLsn);
        neededLsn = sinceLsn;
        checkpointed = state;
    }

    int resetCount() {
        return resetCount.get();
    }

    // ---- background thread ----

    /** Committed entries that may move to segments, oldest first; none while a truncation or reset is pending. */
    EntryTail.Front storable(long maxBytes) {
        long commitIndex = committed;
        if (pendingTruncations.get() > 0 || pendingReset.get() != null) {
            return EntryTail.Front.NONE;
        }
        return tail.front(commitIndex, maxBytes);
    }

    /** Notifies the event loop that the log start has advanced; see {@link #reportStored}. */
    void reportStart() {
        StoreWriter target = writer;
        SnapshotMetadata snapshot = snapshotMetadata();
        if (target != null && snapshot.id().index() > reportedStartIndex) {
            reportedStartIndex = snapshot.id().index();
            target.listener().onLogStartAdvanced(this, snapshot);
        }
    }

    /** The reset still to be applied to the segments, or null. */
    @Nullable
    LogPrefix pendingReset() {
        return pendingReset.get();
    }

    /** Switches to new segments that start after the snapshot. */
    void onSegmentsReset(LogPrefix snapshot, SegmentedLog newSegments) {
        segments = newSegments;
        storedOffset = snapshot.startOffset();
        storedIndex = snapshot.previous().index();
        reportedIndex = storedIndex;
        reportedStartIndex = storedIndex;
        unforcedBytes = 0;
        // The reset record supersedes all checkpoints of the old segments.
        checkpointed = CheckpointedLog.NONE;
        // Keeps a newer reset that arrived in the meantime.
        pendingReset.compareAndSet(snapshot, null);
    }

    /** Removes unneeded segments from the front of the log; the next force deletes their files. */
    boolean retireSegments() throws IOException {
        if (recovered != null) {
            // The group is not running yet, so its owner has not declared which entries to retain.
            return false;
        }
        CheckpointedLog bounds = checkpointed;
        return segments.retire(bounds.logStartOffset(), retainedFromIndex, bounds.baseOffset());
    }

    /** Whether a newer checkpoint of this group would allow segments to be deleted. */
    boolean awaitsCheckpointToRetire() {
        SegmentedLog log = segments;
        return recovered == null && log.awaitsCheckpointToRetire(log.control().logStartOffset(), retainedFromIndex);
    }

    void onStored(long index) {
        storedOffset = segments.end().nextOffset();
        storedIndex = index;
        tail.removeThrough(index);
    }

    /** Reports the stored index to the event loop. Without a writer, the report follows the first write. */
    void reportStored() {
        StoreWriter target = writer;
        if (target != null && storedIndex > reportedIndex) {
            reportedIndex = storedIndex;
            target.listener().onStored(this, storedIndex);
        }
    }

    SegmentedLog segments() {
        return segments;
    }

    EntryTail tail() {
        return tail;
    }

    CheckpointedLog checkpointed() {
        return checkpointed;
    }

    long neededLsn() {
        return neededLsn;
    }

    void setNeededLsn(long lsn) {
        neededLsn = lsn;
    }

    boolean isDropped() {
        return dropped;
    }

    void drop() {
        dropped = true;
    }

    // ---- any thread ----

    LogJournal journal() {
        return host.journal();
    }

    @Override
    public List<Entry> read(long fromIndex, int maxBytes) throws IOException {
        return read(() -> segments.readFromIndex(fromIndex, maxBytes));
    }

    @Override
    public List<EntryId> terms() {
        return segments.terms();
    }

    @Override
    public DiskState diskState() {
        DiskState disk = host.disk();
        return segments.corruption().isEmpty() && !corruptionSuspected
                ? disk
                : new DiskState(disk.capacity(), true, disk.isSlow());
    }

    @Override
    public long startOffset() {
        SegmentedLog log = segments;
        return Math.max(log.startOffset(), Math.min(log.control().logStartOffset(), storedOffset));
    }

    @Override
    public LogMaintenance maintenance() {
        return this;
    }

    @Override
    public RetentionPlan retention(RetentionPolicy policy, long nowMs) {
        SegmentedLog log = segments;
        return RetentionPlan.of(log.extents(), policy, startOffset(), log.effectiveSegmentBytes(), nowMs);
    }

    @Override
    public void retainFrom(long index) {
        retainedFromIndex = index;
        host.onCommitAdvanced(this);
    }

    @Override
    public void setServesReaders(boolean enabled) {
        servesReaders = enabled;
    }

    @Override
    public long bytesPendingDeletion() {
        return segments.bytesBefore(startOffset());
    }

    @Override
    public List<CorruptRange> corruption() {
        return segments.corruption();
    }

    @Override
    public void requestScrub() {
        corruptionSuspected = true;
        host.requestScrub(this);
    }

    /** Called after a full scrub; its findings are in {@link #corruption}. */
    void onScrubbed() {
        corruptionSuspected = false;
    }

    @Override
    public List<CorruptRange> repair(List<Entry> entries) throws IOException {
        return host.repair(this, entries);
    }

    @Override
    public SnapshotMetadata snapshotMetadata() {
        return segments.prefix().toSnapshotMetadata(descriptor.initialConfiguration());
    }

    @Override
    public long storedIndex() {
        return storedIndex;
    }

    @Override
    public long storedOffset() {
        return storedOffset;
    }

    @Override
    public StoredEntries readFromOffset(long offset, int maxBytes) throws IOException {
        return read(() -> segments.readFromOffset(offset, maxBytes));
    }

    @Override
    public long offsetForTimestamp(long timestampMs, long fromOffset) throws IOException {
        return read(() -> segments.offsetForTimestamp(timestampMs, fromOffset));
    }

    private interface Read<T> {
        T run() throws IOException;
    }

    private <T> T read(Read<T> read) throws IOException {
        try {
            return read.run();
        } catch (CorruptEntryException corrupt) {
            // The scrubber determines the extent of the corruption, so that it can be repaired.
            requestScrub();
            throw corrupt;
        }
    }

    @Override
    public String toString() {
        return descriptor.group() + " (" + descriptor.topic() + "-" + descriptor.partition() + ")";
    }
}
