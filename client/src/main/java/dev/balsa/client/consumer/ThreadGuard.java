package dev.balsa.client.consumer;

import java.util.ConcurrentModificationException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A reentrant guard that detects concurrent use of the consumer. */
final class ThreadGuard {
    private final AtomicReference<@Nullable Thread> owner = new AtomicReference<>();
    private int depth;
    private boolean closed;

    /**
     * Must be paired with {@link #release}.
     *
     * @throws ConcurrentModificationException if another thread holds the guard
     * @throws IllegalStateException after {@link #close}
     */
    void acquire() {
        acquireEvenIfClosed();
        // Allow nested calls from a listener during close.
        if (closed && depth == 1) {
            release();
            throw new IllegalStateException("the consumer is closed");
        }
    }

    void acquireEvenIfClosed() {
        Thread current = Thread.currentThread();
        if (!current.equals(owner.get()) && !owner.compareAndSet(null, current)) {
            throw new ConcurrentModificationException("the consumer is not safe for multi-threaded access");
        }
        depth++;
    }

    void release() {
        depth--;
        if (depth == 0) {
            owner.set(null);
        }
    }

    /** Rejects all further top-level calls. Returns whether it was already closed. */
    boolean close() {
        boolean wasClosed = closed;
        closed = true;
        return wasClosed;
    }
}
