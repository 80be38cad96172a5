package dev.balsa.log.write;

import dev.balsa.log.SpacePriority;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.schedule.BackgroundTask;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.WriterListener;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Appends the committed entries that lagging replicas receive to their segments, bypassing the journal. A copy is
 * durable once a checkpoint of its group covers it; until then recovery discards it like any other bytes beyond the
 * checkpoint. The bytes of a cancelled copy stay in the segments, since committed entries never change.
 *
 * <p>{@link #step} runs on the background thread. The other methods are thread-safe.
 */
public final class SegmentCopier {
    /** A step takes no further copy once it has this many bytes. */
    private static final long STEP_BYTES = 2 << 20;

    /** How often a copy checks for the journal writes that precede it. */
    private static final long POLL_NANOS = 5_000_000L;

    /** Reads for outgoing moves draw on the same share and may run ahead of it, so that it need never become free. */
    private static final long MAX_YIELD_NANOS = 500_000_000L;

    /** Callbacks into the owning store. */
    public interface Host {
        /** Whether the store is neither congested, full nor failed. Thread-safe. */
        boolean isOpen();

        void requestCheckpoint(ReplicaLog group);

        /** Wakes the background thread. Thread-safe. */
        void wake();
    }

    /** @param precedingWrites the number of journal writes that the group had submitted */
    private record Copy(
            ReplicaLog group,
            List<Entry> entries,
            long sizeBytes,
            long precedingWrites,
            boolean mayYield,
            WriterListener listener) {
        long lastIndex() {
            return entries.getLast().index();
        }

        boolean isCancelled() {
            return group.isDropped() || group.submittedWrites() != precedingWrites;
        }

        /** An earlier write may truncate the log, or hold the term of these entries. */
        boolean isReady() {
            return group.durableWrites() == precedingWrites
                    && !group.segmentState().isPaused()
                    && !group.segmentState().hasUnconfirmedCopy();
        }
    }

    private final SegmentWriter segmentWriter;
    private final BackgroundScheduler scheduler;
    private final Host host;
    private final long minLagBytes;
    private final LongSupplier maxQueuedBytes;
    private final AtomicLong queuedBytes;
    private final AtomicLong copiedBytes = new AtomicLong();
    private final Queue<Copy> submitted = new ConcurrentLinkedQueue<>();

    /** The unfinished copies of each group, never empty. The groups take turns in this order. */
    private final SequencedMap<ReplicaLog, ArrayDeque<Copy>> copies = new LinkedHashMap<>();

    /** When the last paced step ended, or no copy was waiting. */
    private long yieldingSinceNanos;

    /**
     * @param minLagBytes the lag from which a replica copies; 0 for never
     * @param queuedBytes counts the bytes of unfinished copies, up to {@code maxQueuedBytes}
     */
    public SegmentCopier(
            SegmentWriter segmentWriter,
            BackgroundScheduler scheduler,
            Host host,
            long minLagBytes,
            LongSupplier maxQueuedBytes,
            AtomicLong queuedBytes) {
        this.segmentWriter = segmentWriter;
        this.scheduler = scheduler;
        this.host = host;
        this.minLagBytes = minLagBytes;
        this.maxQueuedBytes = maxQueuedBytes;
        this.queuedBytes = queuedBytes;
    }

    /** Called on the group's event loop. Internal logs are never background work. */
    boolean offer(ReplicaLog group, List<Entry> entries, long lagBytes, boolean mayYield, WriterListener listener) {
        if (minLagBytes == 0
                || lagBytes < minLagBytes
                || group.spacePriority() != SpacePriority.NORMAL
                || !host.isOpen()) {
            return false;
        }
        long bytes = entries.stream().mapToLong(Entry::sizeBytes).sum();
        if (queuedBytes.addAndGet(bytes) > maxQueuedBytes.getAsLong()) {
            queuedBytes.addAndGet(-bytes);
            return false;
        }
        group.submitState().submitCopy(entries, listener);
        submitted.add(new Copy(group, entries, bytes, group.submittedWrites(), mayYield, listener));
        host.wake();
        return true;
    }

    /** The size of the copies that have become durable. */
    public long copiedBytes() {
        return copiedBytes.get();
    }

    /** Reports finished copies and writes the next ones of one group; returns nanoseconds until the next step. */
    public long step() throws IOException {
        if (copies.isEmpty()) {
            yieldingSinceNanos = scheduler.nanos();
        }
        for (Copy copy = submitted.poll(); copy != null; copy = submitted.poll()) {
            copies.computeIfAbsent(copy.group(), _ -> new ArrayDeque<>()).add(copy);
        }
        copies.values().removeIf(this::removeFinished);
        long waitNanos = copies.isEmpty() ? Long.MAX_VALUE : POLL_NANOS;
        for (ArrayDeque<Copy> queue : copies.values()) {
            if (!queue.getFirst().isReady()) {
                continue;
            }
            // A full queue would send the next copies through the journal, where they disturb writes more.
            boolean isUrgent = !queue.getFirst().mayYield() || queuedBytes.get() > maxQueuedBytes.getAsLong() / 2;
            boolean isOverdue = scheduler.nanos() - yieldingSinceNanos >= MAX_YIELD_NANOS;
            long delayNanos = isUrgent || isOverdue ? 0 : scheduler.delayNanos(BackgroundTask.CATCH_UP);
            if (delayNanos == 0) {
                long startNanos = scheduler.nanos();
                write(queue);
                scheduler.onStep(BackgroundTask.CATCH_UP, startNanos, 0, isUrgent);
                if (!isUrgent) {
                    yieldingSinceNanos = scheduler.nanos();
                }
                return 0;
            }
            waitNanos = Math.min(waitNanos, delayNanos);
        }
        return waitNanos;
    }

    /** Returns whether none of the group's copies is left. */
    private boolean removeFinished(ArrayDeque<Copy> queue) {
        ReplicaLog group = queue.getFirst().group();
        long checkpointedIndex = group.checkpointed().lastIndex();
        int count = queue.size();
        for (Copy copy = queue.peek(); copy != null; copy = queue.peek()) {
            if (copy.lastIndex() <= checkpointedIndex && !copy.isCancelled()) {
                copiedBytes.addAndGet(copy.sizeBytes());
                copy.listener().onCopied(group, copy.lastIndex());
            } else if (!copy.isCancelled()) {
                break;
            }
            queuedBytes.addAndGet(-queue.removeFirst().sizeBytes());
        }
        if (queue.size() < count) {
            group.segmentState().onCopyEnded();
        }
        // The journal is preallocated, so it can take what a full disk cannot.
        if (!queue.isEmpty() && segmentWriter.isReadOnly()) {
            abandon(queue);
        }
        return queue.isEmpty();
    }

    private void write(ArrayDeque<Copy> queue) throws IOException {
        Copy first = queue.getFirst();
        ReplicaLog group = first.group();
        List<Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (Copy copy : queue) {
            if (bytes >= STEP_BYTES || copy.precedingWrites() != first.precedingWrites()) {
                break;
            }
            entries.addAll(copy.entries());
            bytes += copy.sizeBytes();
        }
        copies.remove(group);
        boolean isWritten = false;
        try {
            isWritten = segmentWriter.copy(group, entries);
        } finally {
            if (isWritten) {
                copies.putLast(group, queue);
                host.requestCheckpoint(group);
            } else {
                abandon(queue);
            }
        }
    }

    private void abandon(ArrayDeque<Copy> queue) {
        Copy first = queue.getFirst();
        queue.forEach(copy -> queuedBytes.addAndGet(-copy.sizeBytes()));
        queue.clear();
        first.listener().onCopyFailed(first.group());
        first.group().segmentState().onCopyEnded();
    }
}
