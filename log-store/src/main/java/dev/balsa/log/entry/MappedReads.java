package dev.balsa.log.entry;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.MappedRange;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A broker's reads whose batches stay in their segment files until they are sent. It bounds their number and their
 * lifetime: whatever becomes of a response, its files are closed within two seconds, unless the reader threads are
 * overloaded. Thread-safe.
 */
public final class MappedReads implements AutoCloseable {
    /** Each has one file descriptor. Further reads copy their batches. */
    public static final int MAX_OPEN = 128;

    /** How long after its verification a batch may be sent from its file. */
    public static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Each batch takes a system call, which costs more than to copy a smaller one. */
    static final int MIN_BATCH_BYTES = 32 << 10;

    /** Mapping and unmapping cost more than to copy a smaller read. */
    private static final int MIN_READ_BYTES = 128 << 10;

    private static final long SWEEP_NANOS = WINDOW_NANOS / 4;

    final MonotonicClock clock;
    final LongAdder sentBytes = new LongAdder();
    final LongAdder copiedBytes = new LongAdder();

    private final Executor readers;
    private final ObjLongConsumer<Runnable> timer;
    private final Semaphore permits = new Semaphore(MAX_OPEN);
    private final Set<MappedRead> open = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isSweepScheduled = new AtomicBoolean();
    private volatile boolean closed;

    /**
     * @param readers runs tasks that may wait for the disk, and may reject them
     * @param timer runs a task that does not block after a delay in nanoseconds
     */
    public MappedReads(MonotonicClock clock, Executor readers, ObjLongConsumer<Runnable> timer) {
        this.clock = clock;
        this.readers = readers;
        this.timer = timer;
    }

    /**
     * Maps the entries of a file from {@code position} on. Blocks.
     *
     * @param first the verified header at that position
     * @param endPosition the end of the file's last entry
     * @param maxBytes limits the total size of the entries, unless the first is larger
     * @return null if the entries should be copied instead
     */
    public @Nullable MappedRead open(FileHandle file, long position, EntryHeader first, long endPosition, int maxBytes)
            throws IOException {
        int length = first.lengthBytes();
        long roomBytes = Math.min(Math.clamp(maxBytes, length, EntryFrame.MAX_FRAME_BYTES), endPosition - position);
        if (length - EntryFrame.HEADER_BYTES < MIN_BATCH_BYTES || roomBytes < MIN_READ_BYTES || closed) {
            return null;
        }
        // Closing may block, and here it needs no hand-off between threads.
        closeUnused();
        if (!permits.tryAcquire()) {
            return null;
        }
        int sizeBytes = (int) Math.min(roomBytes + EntryFrame.HEADER_BYTES, endPosition - position);
        MappedRange range = null;
        try {
            range = file.map(position, sizeBytes);
        } finally {
            permits.release(range == null ? 1 : 0);
        }
        if (range == null) {
            return null;
        }
        var read = new MappedRead(this, range, position, sizeBytes);
        open.add(read);
        scheduleSweep();
        return read;
    }

    /** The bytes of batches that were sent from their files. */
    public long sentBytes() {
        return sentBytes.sum();
    }

    /** The bytes of batches that were copied, because they were not sent in time or had left the page cache. */
    public long copiedBytes() {
        return copiedBytes.sum();
    }

    /** The number of reads whose files are open. */
    public int openCount() {
        return MAX_OPEN - permits.availablePermits();
    }

    /** Returns false if the task was rejected. */
    boolean inBackground(Runnable task) {
        try {
            readers.execute(task);
            return true;
        } catch (RejectedExecutionException full) {
            return false;
        }
    }

    private void scheduleSweep() {
        if (!closed && isSweepScheduled.compareAndSet(false, true)) {
            timer.accept(
                    () -> {
                        if (!inBackground(this::sweep)) {
                            onSwept();
                        }
                    },
                    SWEEP_NANOS);
        }
    }

    private void sweep() {
        try {
            open.forEach(MappedRead::copyIfExpired);
            closeUnused();
        } finally {
            onSwept();
        }
    }

    private void onSwept() {
        isSweepScheduled.set(false);
        if (!open.isEmpty()) {
            scheduleSweep();
        }
    }

    private void closeUnused() {
        for (Iterator<MappedRead> each = open.iterator(); each.hasNext(); ) {
            if (each.next().closeIfUnused()) {
                each.remove();
                permits.release();
            }
        }
    }

    /** There are no sweeps after {@link #close}, so the last user of a file closes it. */
    void onUseEnded() {
        if (closed) {
            close();
        }
    }

    /** Discards all batches and closes their files, each once it is no longer in use. Close the senders first. */
    @Override
    public void close() {
        closed = true;
        open.forEach(MappedRead::discardAll);
        closeUnused();
    }
}
