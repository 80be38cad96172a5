package dev.balsa.log.replica;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.retention.RetentionPlan;
import dev.balsa.log.retention.RetentionPolicy;
import dev.balsa.log.segment.CorruptRange;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.LogJournal;
import dev.balsa.raft.runtime.WriterListener;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The log of one Raft replica: its segments and in-memory tail. This class holds only the state that threads share.
 * Each thread changes it through an object of its own: the event loop submits writes ({@link SubmitState}), the journal
 * thread applies durable writes ({@link JournalState}), and the background thread moves entries to segments ({@link
 * SegmentState}).
 */
public final class ReplicaLog implements PartitionLog, LogMaintenance {
    /** Callbacks into the owning store. */
    public interface Host {
        /** Signals that there may be entries to store and a commit hint to write. Thread-safe, non-blocking. */
        void onCommitAdvanced(ReplicaLog group);

        /** Reports a failed segment read. Thread-safe, non-blocking. */
        void requestScrub(ReplicaLog group);

        List<CorruptRange> repair(ReplicaLog group, List<Entry> entries) throws IOException;

        /** The disk state shared by all groups. */
        DiskState disk();

        LogJournal journal();
    }

    final GroupDescriptor descriptor;
    final EntryTail tail;
    final Host host;

    private final SubmitState submitState;
    private final JournalState journalState;
    private final SegmentState segmentState;

    // Written by the event loop.
    volatile @Nullable RecoveredLog recovered;
    volatile long committed;
    volatile @Nullable WriterListener listener;

    // Written by the journal thread.
    final AtomicInteger resetCount = new AtomicInteger();
    volatile long neededLsn;

    // Written by the background thread.
    volatile SegmentedLog segments;
    volatile long storedIndex;
    volatile long storedOffset;
    private volatile boolean dropped;

    // Written by several threads.
    volatile CheckpointedLog checkpointed;
    volatile long retainedFromIndex = Long.MAX_VALUE;
    private volatile boolean servesReaders = true;

    /** A log reset (snapshot install) that is durable in the journal but not yet applied to the segments. */
    final AtomicReference<@Nullable LogPrefix> pendingReset = new AtomicReference<>();

    /**
     * Truncations and resets submitted but not yet applied. While nonzero, the commit index may refer to entries that
     * will replace those in the tail, so it must not be used.
     */
    final AtomicInteger pendingTruncations = new AtomicInteger();

    /** Set while the log is queued for segment writes. */
    public final AtomicBoolean awaitsStore = new AtomicBoolean();

    /** Set while the log is queued for a commit hint. */
    public final AtomicBoolean awaitsHint = new AtomicBoolean();

    /** A read has failed, and the extent of the corruption is not yet known. */
    private volatile boolean corruptionSuspected;

    public ReplicaLog(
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
        this.committed = recovered.commitHint();
        this.storedIndex = recovered.storedIndex();
        this.storedOffset = segments.end().nextOffset();
        this.neededLsn = neededLsn;
        this.checkpointed = checkpointed;
        this.submitState = new SubmitState(this, recovered);
        this.journalState = new JournalState(this, recovered);
        this.segmentState = new SegmentState(this, recovered);
    }

    public SubmitState submitState() {
        return submitState;
    }

    public JournalState journalState() {
        return journalState;
    }

    public SegmentState segmentState() {
        return segmentState;
    }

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

    public int resetCount() {
        return resetCount.get();
    }

    /** The reset still to be applied to the segments, or null. */
    @Nullable
    public LogPrefix pendingReset() {
        return pendingReset.get();
    }

    public SegmentedLog segments() {
        return segments;
    }

    public EntryTail tail() {
        return tail;
    }

    public CheckpointedLog checkpointed() {
        return checkpointed;
    }

    /** The first frame that recovery would need for this group. */
    public long neededLsn() {
        return neededLsn;
    }

    public boolean servesReaders() {
        return servesReaders;
    }

    public boolean isDropped() {
        return dropped;
    }

    void drop() {
        dropped = true;
    }

    public LogJournal journal() {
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
    public long sizeBytes() {
        return segments.sizeBytes();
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
    public void onScrubbed() {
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
