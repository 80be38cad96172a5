package dev.balsa.log.replica;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.CorruptRange;
import dev.balsa.log.LogPin;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.SegmentFiles;
import dev.balsa.log.SpacePriority;
import dev.balsa.log.compaction.PrefixStore;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.SendfileReads;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.schedule.BackgroundTask;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The log of one Raft replica: its segments and in-memory tail. This class holds only the state that threads share.
 * Each thread changes it through an object of its own: the event loop submits writes ({@link SubmitState}), the journal
 * thread applies durable writes ({@link JournalState}), and the background thread moves entries to segments ({@link
 * SegmentState}).
 */
public final class ReplicaLog implements PartitionLog {
    /** Callbacks into the owning store. */
    public interface Host {
        /** Signals that there may be entries to store and a commit hint to write. Thread-safe, non-blocking. */
        void onCommitAdvanced(ReplicaLog group);

        /** Reports a failed segment read. Thread-safe, non-blocking. */
        void requestScrub(ReplicaLog group);

        List<CorruptRange> repair(ReplicaLog group, List<Entry> entries) throws IOException;

        /** Runs {@link SegmentState#reopen} on the background thread, and waits for its result. */
        boolean reopen(ReplicaLog group) throws IOException;

        /** The disk state shared by all groups of this priority. */
        DiskState disk(SpacePriority priority);

        void expectLargeEntry(int sizeBytes);

        boolean isDiskBusy();

        LogJournal journal();

        BackgroundScheduler scheduler();
    }

    /** Half a Raft tick: reads are retried only on ticks, but must leave time for incoming copies. */
    private static final long CATCH_UP_TOLERANCE_NANOS = 25_000_000L;

    final GroupDescriptor descriptor;
    final EntryTail tail;
    final Host host;
    final PrefixStore compacted;

    private final SubmitState submitState;
    private final JournalState journalState;
    private final SegmentState segmentState;

    // Written by the event loop.
    volatile @Nullable RecoveredLog recovered;
    volatile long committed;
    final AtomicLong submittedWrites = new AtomicLong();
    volatile @Nullable WriterListener listener;

    // Written by the journal thread.
    final AtomicInteger resetCount = new AtomicInteger();
    volatile long neededLsn;
    final AtomicLong durableWrites = new AtomicLong();

    // Written by the background thread.
    volatile SegmentedLog segments;
    volatile long storedIndex;
    volatile long storedOffset;
    private volatile boolean dropped;
    private boolean isScrubbingPrefix;

    // Written by several threads.
    volatile CheckpointedLog checkpointed;
    final Queue<Long> pinnedOffsets = new ConcurrentLinkedQueue<>();
    volatile long retainedFromIndex = Long.MAX_VALUE;
    private volatile boolean servesReaders = true;
    private volatile boolean yieldsLeadership;
    volatile long releasedOffset;
    private volatile SpacePriority spacePriority = SpacePriority.NORMAL;

    /** -1 unless the partition has been compacted. */
    private volatile long requiredCompactedOffset = -1;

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
            PrefixStore compacted,
            EntryTail tail,
            RecoveredLog recovered,
            long neededLsn,
            CheckpointedLog checkpointed,
            Host host) {
        this.descriptor = descriptor;
        this.segments = segments;
        this.compacted = compacted;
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
        compacted.setListener(this::onPrefixChanged);
    }

    private void onPrefixChanged() {
        // A longer prefix may allow segments to be deleted.
        host.onCommitAdvanced(this);
        if (compacted.isCorrupt()) {
            host.requestScrub(this);
        }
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
    public RecoveredLog peekRecovered() {
        RecoveredLog result = recovered;
        if (result == null) {
            throw new IllegalStateException("the recovered state of " + descriptor.group() + " was already taken");
        }
        return result;
    }

    @Override
    public RecoveredLog recovered() {
        RecoveredLog result = peekRecovered();
        recovered = null;
        return result;
    }

    @Override
    public boolean refreshRecovered() {
        if (submittedWrites() == 0) {
            return true;
        }
        if (durableWrites() < submittedWrites() || pendingReset() != null || storedIndex < committed) {
            return false;
        }
        // Reports wait for the group's first write, as after a restart.
        listener = null;
        recovered = new RecoveredLog(
                journalState.hardState(),
                snapshotMetadata(),
                segments.terms(),
                segments.configurations(),
                /* tail= */ List.of(),
                storedIndex,
                storedIndex,
                storedIndex,
                segments.end().prefix().toUnreadableEntry());
        return true;
    }

    @Override
    public boolean reopen() throws IOException {
        return host.reopen(this);
    }

    @Override
    public LogPin pin(long offset) {
        return new ReplicaPin(this, offset);
    }

    @Override
    public void onCommitted(long commitIndex) {
        if (commitIndex > committed) {
            committed = commitIndex;
            host.onCommitAdvanced(this);
        }
    }

    /** The number of writes submitted to the journal. */
    public long submittedWrites() {
        return submittedWrites.get();
    }

    /** The number of those writes that are durable and applied to the tail. */
    public long durableWrites() {
        return durableWrites.get();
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

    @Override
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
    public boolean shouldCatchUpYield() {
        return host.scheduler().delayNanos(BackgroundTask.CATCH_UP, CATCH_UP_TOLERANCE_NANOS) > 0;
    }

    @Override
    public List<Entry> readForCatchUp(long fromIndex, int maxBytes, boolean mayYield) throws IOException {
        long startNanos = host.scheduler().nanos();
        List<Entry> entries = read(fromIndex, maxBytes);
        long bytes = entries.stream().mapToLong(Entry::sizeBytes).sum();
        host.scheduler().onStep(BackgroundTask.CATCH_UP, startNanos, bytes, /* isUrgent= */ !mayYield);
        return entries;
    }

    @Override
    public List<EntryId> terms() {
        return segments.terms();
    }

    @Override
    public DiskState diskState() {
        DiskState shared = host.disk(spacePriority);
        DiskState disk = yieldsLeadership
                ? new DiskState(shared.capacity(), shared.isCorrupt(), /* isSlow= */ true, shared.hasProgressReserve())
                : shared;
        // The suspicion is read first, since the scrubber ends it only after it has published its findings.
        return !corruptionSuspected
                        && segments.corruption().isEmpty()
                        && !compacted.isCorrupt()
                        && missingCompactedOffset() == 0
                ? disk
                : new DiskState(disk.capacity(), true, disk.isSlow(), disk.hasProgressReserve());
    }

    @Override
    public long startOffset() {
        SegmentedLog log = segments;
        // Read first: segments are deleted only after the prefix that replaces them is visible.
        long segmentsOffset = log.startOffset();
        CompactedPrefix prefix = compacted.prefix();
        boolean hasPrefix = prefix.endOffset() > 0 && prefix.endOffset() >= segmentsOffset;
        // Missing records are unreadable, not deleted.
        long firstOffset = hasPrefix || missingCompactedOffset() > 0 ? prefix.startOffset() : segmentsOffset;
        return Math.max(firstOffset, Math.min(log.control().logStartOffset(), storedOffset));
    }

    @Override
    public PrefixStore compacted() {
        return compacted;
    }

    @Override
    public void requireCompacted(long compactedOffset) {
        boolean isChanged = requiredCompactedOffset != compactedOffset;
        requiredCompactedOffset = compactedOffset;
        if (isChanged && missingCompactedOffset() > 0) {
            // The scrubber keeps the list of corrupt logs.
            host.requestScrub(this);
        }
    }

    @Override
    public long missingCompactedOffset() {
        long requiredOffset = requiredCompactedOffset;
        if (requiredOffset < 0) {
            return 0;
        }
        SegmentedLog log = segments;
        long neededOffset = Math.max(requiredOffset, log.startOffset());
        return neededOffset > Math.max(compacted.endOffset(), log.control().logStartOffset()) ? neededOffset : 0;
    }

    @Override
    public long deletedOffset() {
        return segments.control().logStartOffset();
    }

    @Override
    public List<SegmentExtent> segmentExtents() {
        return segments.extents();
    }

    @Override
    public SegmentFiles verifySegment(long offset) throws IOException {
        return read(() -> segments.verifySegment(offset));
    }

    @Override
    public long segmentOffsetAt(long index) {
        return segments.segmentOffsetAt(index);
    }

    @Override
    public List<SegmentExtent> retentionExtents() {
        return missingCompactedOffset() > 0 ? List.of() : withPrefix(segments.extents());
    }

    /** Substitutes the compacted prefix for the closed segments that it covers. */
    private List<SegmentExtent> withPrefix(List<SegmentExtent> extents) {
        CompactedPrefix prefix = compacted.prefix();
        if (extents.isEmpty() || prefix.endOffset() <= startOffset()) {
            return extents;
        }
        List<SegmentExtent> all = new ArrayList<>(prefix.extents());
        extents.subList(0, extents.size() - 1).stream()
                .filter(extent -> extent.nextOffset() > prefix.endOffset())
                .forEach(all::add);
        all.add(extents.getLast());
        return all;
    }

    @Override
    public void retainFrom(long index) {
        retainedFromIndex = index;
        host.onCommitAdvanced(this);
    }

    @Override
    public synchronized void releaseBefore(long offset) {
        // After a forced recovery, the offsets beyond this log are assigned to new records.
        releasedOffset = Math.min(Math.max(offset, releasedOffset), storedOffset);
        host.onCommitAdvanced(this);
    }

    /** The offset below which segments are not needed, whatever the control entries say. */
    long obsoleteOffset() {
        return Math.max(compacted.endOffset(), requiredCompactedOffset < 0 ? releasedOffset : 0);
    }

    @Override
    public boolean yieldsLeadership() {
        return yieldsLeadership;
    }

    @Override
    public void setYieldsLeadership(boolean enabled) {
        yieldsLeadership = enabled;
    }

    @Override
    public void setServesReaders(boolean enabled) {
        servesReaders = enabled;
    }

    @Override
    public void setSpacePriority(SpacePriority priority) {
        spacePriority = priority;
    }

    public SpacePriority spacePriority() {
        return spacePriority;
    }

    @Override
    public long segmentBytes() {
        return segments.effectiveSegmentBytes();
    }

    @Override
    public long sizeBytes() {
        return segments.sizeBytes() + compacted.prefix().sizeBytes();
    }

    @Override
    public long bytesPendingDeletion() {
        return segments.bytesBefore(Math.max(startOffset(), obsoleteOffset()));
    }

    @Override
    public List<CorruptRange> corruption() {
        long missingOffset = missingCompactedOffset();
        if (missingOffset == 0 && !compacted.isCorrupt()) {
            return segments.corruption();
        }
        List<CorruptRange> all = new ArrayList<>(segments.corruption());
        all.addAll(compacted.corruption());
        if (missingOffset > 0) {
            all.add(new CorruptRange(
                    compacted.manifestPath(),
                    0,
                    0,
                    1,
                    0,
                    "the compacted records before offset " + missingOffset + " are missing"));
        }
        return all;
    }

    /** Schedules a priority scrub of this log after a failed read. */
    public void requestScrub() {
        corruptionSuspected = true;
        host.requestScrub(this);
    }

    /**
     * Verifies the next chunk of the segments, then of the compacted prefix. Returns the bytes read, 0 at the end of a
     * pass.
     */
    public long scrub(int maxBytes) throws IOException {
        long bytes = isScrubbingPrefix ? 0 : segments.scrub(maxBytes);
        if (bytes == 0) {
            bytes = compacted.scrub(maxBytes);
            isScrubbingPrefix = bytes > 0;
        }
        return bytes;
    }

    public void restartScrub() {
        isScrubbingPrefix = false;
        segments.restartScrub();
        compacted.restartScrub();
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
        return readFromOffset(offset, maxBytes, null);
    }

    @Override
    public StoredEntries readFromOffset(long offset, int maxBytes, @Nullable SendfileReads sendfile)
            throws IOException {
        return read(() -> {
            if (offset < compacted.endOffset()) {
                return StoredEntries.of(compacted.read(offset, maxBytes));
            }
            requireNotMissing(offset);
            return segments.readFromOffset(offset, maxBytes, sendfile);
        });
    }

    @Override
    public long maxTimestampMs(long fromOffset) {
        // Segments first, since records move from there to the prefix.
        long inSegments = segments.maxTimestampMs(fromOffset);
        return compacted.prefix().files().stream()
                .filter(file -> file.nextOffset() > fromOffset)
                .mapToLong(CompactedFile::maxTimestampMs)
                .reduce(inSegments, Math::max);
    }

    @Override
    public int termAtOffset(long offset) {
        return segments.termAtOffset(offset);
    }

    @Override
    public boolean isDiskBusy() {
        return host.isDiskBusy();
    }

    @Override
    public void expectLargeEntry(int sizeBytes) {
        host.expectLargeEntry(sizeBytes);
    }

    @Override
    public long offsetForTimestamp(long timestampMs, long fromOffset) throws IOException {
        return read(() -> {
            requireNotMissing(fromOffset);
            while (true) {
                long compactedOffset = compacted.endOffset();
                long found = compacted.offsetForTimestamp(timestampMs, fromOffset);
                if (found < 0) {
                    found = segments.offsetForTimestamp(timestampMs, Math.max(fromOffset, compactedOffset));
                }
                // Otherwise the match may have moved from a segment to the prefix between the two searches.
                if (compactedOffset == compacted.endOffset()) {
                    return found;
                }
            }
        });
    }

    /** The segments may still have such records, but the ranges of their aborted transactions are gone. */
    private void requireNotMissing(long offset) throws IOException {
        if (offset < missingCompactedOffset()) {
            throw new IOException("the compacted records of " + this + " from offset " + offset + " on are missing");
        }
    }

    interface Read<T> {
        T run() throws IOException;
    }

    <T> T read(Read<T> read) throws IOException {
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
