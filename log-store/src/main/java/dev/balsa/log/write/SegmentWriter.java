package dev.balsa.log.write;

import dev.balsa.log.io.DiskFull;
import dev.balsa.log.replica.EntryTail;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.replica.SegmentState;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Moves committed, locally durable entries from memory to segments. Writes are batched and need no immediate fsync,
 * since the journal has the entries. Background thread only, except for {@link #add} and {@link #hasBacklog}.
 */
public final class SegmentWriter {
    /** Linger time between rounds. */
    public static final long ROUND_NANOS = 50_000_000L;

    /** After this time without a round, the writer stops polling its queue and has to be woken. */
    private static final long IDLE_NANOS = 1_000_000_000L;
    /** A group with this many bytes in memory triggers a round immediately. Smaller writes cost more per byte. */
    private static final long URGENT_BYTES = 1 << 20;

    /** While little data waits, each write of a round delays the next round by this time. */
    private static final long NANOS_PER_WRITE = 5_000_000L;

    private static final long MAX_DELAY_NANOS = 4_000_000_000L;

    /** With this many bytes in memory, in all groups, rounds are not delayed. */
    private static final long MAX_DELAYED_BYTES = 2 << 20;

    private static final long BATCH_BYTES = 1 << 20;
    /**
     * A group is fsynced after this many bytes, so that a checkpoint or roll never causes a long write burst.
     * Direct-to-segment writes are already durable and do not count.
     */
    private static final long UNFORCED_BYTES = 4 << 20;

    /** Follow-up work that the store performs for the segment writer. */
    public interface Callbacks {
        /** Creates the group's directory unless it has segments. */
        void createDirectory(ReplicaLog group) throws IOException;

        /** Follows each visit to a group. May fsync others, if too many keep a file open for their unsynced bytes. */
        void afterStore(ReplicaLog group) throws IOException;

        /** Replaces the group's segments by an empty log that follows the prefix. */
        void resetSegments(ReplicaLog group, LogPrefix prefix) throws IOException;

        /** Schedules a state record for the group. */
        void requestCheckpoint(ReplicaLog group);
    }

    private final Callbacks callbacks;
    private final BooleanSupplier readOnly;
    private final LongSupplier tailBytes;
    private final WritebackLimiter writeback;
    private final BooleanSupplier hasBacklog;
    private final long maxDirectBytes;
    private final Queue<ReplicaLog> waiting = new ConcurrentLinkedQueue<>();
    private volatile boolean urgent;
    private volatile boolean isIdle;
    private long nextRoundNanos;
    private long delayNanos;
    private long storedBatches;
    private long rounds;

    /**
     * @param readOnly whether the disk is full
     * @param tailBytes the size of all entries that are not in segments
     */
    public SegmentWriter(
            Callbacks callbacks,
            BooleanSupplier readOnly,
            LongSupplier tailBytes,
            BooleanSupplier hasBacklog,
            long maxDirtyBytes,
            long maxDirectBytes) {
        this.callbacks = callbacks;
        this.readOnly = readOnly;
        this.tailBytes = tailBytes;
        this.writeback = new WritebackLimiter(maxDirtyBytes);
        this.hasBacklog = hasBacklog;
        this.maxDirectBytes = maxDirectBytes;
    }

    /** Queues a group that may have entries to store; returns true if a round should start immediately. */
    public boolean add(ReplicaLog group) {
        if (!group.awaitsStore.get() && group.awaitsStore.compareAndSet(false, true)) {
            waiting.add(group);
        }
        if (!urgent && (group.tail().bytes() >= URGENT_BYTES || group.pendingReset() != null)) {
            urgent = true;
            return true;
        }
        return isIdle;
    }

    /** Makes the next round due immediately. */
    public void expedite() {
        urgent = true;
    }

    public boolean isReadOnly() {
        return readOnly.getAsBoolean();
    }

    /** Number of entry batches moved to segments. */
    public long storedBatches() {
        return storedBatches;
    }

    /** Number of rounds started. */
    public long rounds() {
        return rounds;
    }

    public boolean hasBacklog() {
        return !waiting.isEmpty();
    }

    /** Runs a round over the queued groups if due; returns nanoseconds until the next. */
    public long runOnce(long nowNanos) throws IOException {
        long wait = nextRoundNanos - nowNanos;
        // Set before the queue is read, so that a concurrent add either is seen or wakes the thread.
        isIdle = Math.abs(wait) >= IDLE_NANOS;
        if (waiting.isEmpty()) {
            return isIdle ? IDLE_NANOS : ROUND_NANOS;
        }
        isIdle = false;
        if (wait > 0 && wait <= ROUND_NANOS && !urgent) {
            return wait;
        }
        if (wait <= 0 && ROUND_NANOS - wait < delayNanos && mayDelay()) {
            return ROUND_NANOS;
        }
        urgent = false;
        nextRoundNanos = nowNanos + ROUND_NANOS;
        long batchesBefore = storedBatches;
        storeAll();
        delayNanos = Math.min(MAX_DELAY_NANOS, (storedBatches - batchesBefore) * NANOS_PER_WRITE);
        return ROUND_NANOS;
    }

    /** Small batches for many groups would otherwise cost a system call each. */
    private boolean mayDelay() {
        return !urgent && tailBytes.getAsLong() < MAX_DELAYED_BYTES && !isReadOnly();
    }

    /** Stores the eligible entries of all queued groups. */
    public void storeAll() throws IOException {
        rounds++;
        List<ReplicaLog> retries = new ArrayList<>();
        IOException full = null;
        for (ReplicaLog group = waiting.poll(); group != null; group = waiting.poll()) {
            // Clear first, so that a concurrent commit requeues the group.
            group.awaitsStore.set(false);
            if (!group.isDropped() && !group.segmentState().isPaused()) {
                try {
                    store(group);
                } catch (IOException failed) {
                    full = DiskFull.rethrowUnlessFull(failed);
                    retries.add(group);
                }
            }
        }
        // A full disk is temporary. Requeue after the loop, so that a failing group does not block the others.
        retries.forEach(this::add);
        if (full != null) {
            throw full;
        }
    }

    /** Stores one group's eligible entries. Call {@link #add} when more become eligible. */
    public void store(ReplicaLog group) throws IOException {
        SegmentState state = group.segmentState();
        if (state.isFrozen()) {
            return;
        }
        LogPrefix prefix = group.pendingReset();
        if (prefix != null) {
            callbacks.resetSegments(group, prefix);
            writeback.forget(group);
        }
        if (readOnly.getAsBoolean() && state.unforcedBytes() + state.directBytes() > 0) {
            force(group);
        }
        group.segments().setServesReaders(group.servesReaders());
        group.segments().setHasBacklog(hasBacklog.getAsBoolean());
        EntryTail.Front front = state.storable(BATCH_BYTES);
        while (!front.entries().isEmpty()) {
            move(group, front);
            long bytes = 0;
            for (Entry entry : front.entries()) {
                bytes += entry.sizeBytes();
            }
            if (front.areDirect()) {
                state.addDirectBytes(bytes);
            } else {
                state.addUnforcedBytes(bytes);
                writeback.onStored(group, bytes);
            }
            // On a nearly full disk, write the files that a checkpoint needs while there is still space.
            if (state.unforcedBytes() >= UNFORCED_BYTES || readOnly.getAsBoolean()) {
                force(group);
            }
            front = state.storable(BATCH_BYTES);
        }
        state.reportStored();
        if (state.retireSegments()) {
            force(group);
        }
        state.reportStart();
        group.compacted().deleteUnpinnedFiles();
        if (state.awaitsCheckpointToRetire() || needsCheckpointForDirectWrites(group)) {
            callbacks.requestCheckpoint(group);
        }
        callbacks.afterStore(group);
    }

    /**
     * Whether recovery would have to read too many direct writes, or a roll has disabled them until the next
     * checkpoint.
     */
    private boolean needsCheckpointForDirectWrites(ReplicaLog group) {
        boolean isNewSegment =
                group.segments().end().segmentNumber() != group.checkpointed().segmentNumber();
        long directBytes = group.segmentState().directBytes();
        return directBytes >= maxDirectBytes || (directBytes > 0 && isNewSegment);
    }

    /**
     * Appends and fsyncs committed entries that are not in the journal. The group must not be paused.
     *
     * @return false, with none of them written, unless they continue the segments
     */
    boolean copy(ReplicaLog group, List<Entry> entries) throws IOException {
        store(group);
        if (group.segments().end().lastIndex() + 1 != entries.getFirst().index()) {
            return false;
        }
        group.segmentState().onCopyStarted();
        move(group, new EntryTail.Front(entries, /* areDirect= */ false));
        force(group);
        return true;
    }

    private void move(ReplicaLog group, EntryTail.Front front) throws IOException {
        callbacks.createDirectory(group);
        try {
            front.moveTo(group.segments());
        } finally {
            // Even after a partial write, stored entries must leave the tail, or they would be stored twice.
            long end = group.segments().end().lastIndex();
            if (end >= front.entries().getFirst().index()) {
                group.segmentState().onStored(end);
                storedBatches++;
            }
        }
    }

    public void force(ReplicaLog group) throws IOException {
        group.segmentState().force();
        writeback.forget(group);
    }

    public void onRemoved(ReplicaLog group) {
        writeback.forget(group);
    }
}
