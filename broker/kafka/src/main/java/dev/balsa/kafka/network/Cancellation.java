package dev.balsa.kafka.network;

import org.jspecify.annotations.Nullable;

/** The cancellation state behind a {@code RequestContext}. Thread-safe. */
final class Cancellation {
    private volatile boolean cancelled;
    private volatile @Nullable Runnable handler;

    boolean isCancelled() {
        return cancelled;
    }

    void setHandler(Runnable next) {
        handler = next;
        if (cancelled) {
            next.run();
        }
    }

    void cancel() {
        cancelled = true;
        Runnable current = handler;
        if (current != null) {
            current.run();
        }
    }
}
