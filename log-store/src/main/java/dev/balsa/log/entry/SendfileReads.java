package dev.balsa.log.entry;

import dev.balsa.log.io.CachedRange;
import dev.balsa.log.io.FileHandle;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.Closeable;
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
public final class SendfileReads implements AutoCloseable {
    /** Each keeps a file open. Further reads copy their batches. */
    public static final int MAX_OPEN = 128;

    /** How long after its verification a batch may be sent from its file. */
    public static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A smaller read is cheaper to copy than to send in several system calls. */
    private static final int MIN_READ_BYTES = 128 << 10;

    private static final long SWEEP_NANOS = WINDOW_NANOS / 4;

    final MonotonicClock clock;
    final LongAdder sentBytes = new LongAdder();
    final LongAdder copiedBytes = new LongAdder();

    private final Executor readers;
    private final ObjLongConsumer<Runnable> timer;
    private final Semaphore permits = new Semaphore(MAX_OPEN);
    private final Set<SendfileRead> open = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isSweepScheduled = new AtomicBoolean();
    private volatile boolean closed;

    /**
     * @param readers runs tasks that may wait for the disk, and may reject them
     * @param timer runs a task that does not block after a delay in nanoseconds
     */
    public SendfileReads(MonotonicClock clock, Executor readers, ObjLongConsumer<Runnable> timer) {
        this.clock = clock;
        this.readers = readers;
        this.timer = timer;
    }

    /**
     * Begins a read of the entries from {@code position} on. Blocks.
     *
     * @param lease keeps the file open; the read takes it over, unless the result is null
     * @param first the verified header at that position
     * @param endPosition the end of the file's last entry
     * @param maxBytes limits the total size of the entries, unless the first is larger
     * @return null if the entries should be copied instead
     */
    public @Nullable SendfileRead open(
            FileHandle file, Closeable lease, long position, EntryHeader first, long endPosition, int maxBytes) {
        int length = first.lengthBytes();
        long roomBytes = Math.min(Math.clamp(maxBytes, length, EntryFrame.MAX_FRAME_BYTES), endPosition - position);
        if (!SendfileRead.staysInFile(first) || roomBytes < MIN_READ_BYTES || closed) {
            return null;
        }
        // Closing may block, and here it needs no hand-off between threads.
        closeUnused();
        CachedRange range = file.watch(position, (int) roomBytes);
        if (range == null || !permits.tryAcquire()) {
            return null;
        }
        var read = new SendfileRead(this, range, lease, position);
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
            open.forEach(SendfileRead::copyIfExpired);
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
        for (Iterator<SendfileRead> each = open.iterator(); each.hasNext(); ) {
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
        open.forEach(SendfileRead::discardAll);
        closeUnused();
    }
}
