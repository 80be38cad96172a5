package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.Callbacks;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A long poll that completes when enough bytes commit across one or more partitions, or at its deadline. Thread-safe.
 */
public final class CommitWaiter {
    /** Receives exactly one call, on an event loop. Must not block. */
    public interface Listener {
        /** The caller should read again: data arrived, the deadline passed or a replica stopped serving. */
        void onReady();

        /** The partition has too many waiters. */
        void onRejected(Failure failure);
    }

    private final AtomicLong missingBytes;
    private final long deadlineNanos;
    private final Listener listener;
    private final AtomicBoolean done = new AtomicBoolean();

    public CommitWaiter(long minBytes, long deadlineNanos, Listener listener) {
        this.missingBytes = new AtomicLong(minBytes);
        this.deadlineNanos = deadlineNanos;
        this.listener = listener;
    }

    /** Cancels the wait without notifying the listener. */
    public void cancel() {
        done.set(true);
    }

    long deadlineNanos() {
        return deadlineNanos;
    }

    boolean isDone() {
        return done.get();
    }

    void onCommitted(long bytes) {
        if (missingBytes.addAndGet(-bytes) <= 0) {
            wake();
        }
    }

    void expire(long nowNanos) {
        if (nowNanos - deadlineNanos >= 0) {
            wake();
        }
    }

    void wake() {
        if (done.compareAndSet(false, true)) {
            Callbacks.run(listener::onReady);
        }
    }

    void reject(Failure failure) {
        if (done.compareAndSet(false, true)) {
            Callbacks.complete(listener::onRejected, failure);
        }
    }
}
