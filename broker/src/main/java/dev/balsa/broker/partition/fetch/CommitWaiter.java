package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.Callbacks;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A long poll that completes when enough bytes commit across one or more partitions, or at its deadline. Thread-safe.
 */
public final class CommitWaiter {
    /** Receives exactly one final call, usually on an event loop. Must not block. */
    public interface Listener {
        /** The caller should read again: data arrived, the deadline passed or a replica stopped serving. */
        void onReady();

        /** The partition has too many waiters. */
        void onRejected(Failure failure);

        /** Reports each commit before the final call, with the record bytes that it made readable, possibly 0. */
        default void onCommitted(long bytes) {}
    }

    private final AtomicLong missingBytes;
    private final long deadlineNanos;
    private final boolean isWatch;
    /** Null once done, so that a replica that still lists the waiter does not retain its request. */
    private final AtomicReference<@Nullable Listener> listener;

    public CommitWaiter(long minBytes, long deadlineNanos, Listener listener) {
        this(minBytes, deadlineNanos, false, listener);
    }

    private CommitWaiter(long minBytes, long deadlineNanos, boolean isWatch, Listener listener) {
        this.missingBytes = new AtomicLong(minBytes);
        this.deadlineNanos = deadlineNanos;
        this.isWatch = isWatch;
        this.listener = new AtomicReference<>(listener);
    }

    /**
     * Returns a waiter that reports commits instead of ending with them. The memory budget of its request or session
     * covers it, so it does not count toward the partition's limit.
     */
    public static CommitWaiter watch(long deadlineNanos, Listener listener) {
        return new CommitWaiter(Long.MAX_VALUE, deadlineNanos, true, listener);
    }

    boolean isWatch() {
        return isWatch;
    }

    /** Cancels the wait without notifying the listener. */
    public void cancel() {
        listener.set(null);
    }

    long deadlineNanos() {
        return deadlineNanos;
    }

    boolean isDone() {
        return listener.get() == null;
    }

    void onCommitted(long bytes) {
        Listener current = listener.get();
        if (missingBytes.addAndGet(-bytes) <= 0) {
            wake();
        } else if (current != null) {
            Callbacks.run(() -> current.onCommitted(bytes));
        }
    }

    void expire(long nowNanos) {
        if (nowNanos - deadlineNanos >= 0) {
            wake();
        }
    }

    /** Ends the wait, and notifies the listener on the calling thread. */
    public void wake() {
        Listener last = listener.getAndSet(null);
        if (last != null) {
            Callbacks.run(last::onReady);
        }
    }

    void reject(Failure failure) {
        Listener last = listener.getAndSet(null);
        if (last != null) {
            Callbacks.complete(last::onRejected, failure);
        }
    }
}
