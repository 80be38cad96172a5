package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Futures;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Brings this broker's metadata up to date for a request. Callers share one read from the controller at a time, which
 * starts at once instead of on the broker's next tick. Thread-safe.
 */
final class MetadataCatchUp {
    private final Futures.Start<Boolean> attempt;

    // Guarded by this.
    private @Nullable CompletableFuture<Void> next;
    private boolean isRunning;

    /** @param attempt reads the controller's version, and tells whether this broker has reached it in time */
    MetadataCatchUp(Futures.Start<Boolean> attempt) {
        this.attempt = attempt;
    }

    /** Completes once every change acknowledged before this call is applied, or fails with {@code NO_LEADER}. */
    CompletableFuture<Void> await() {
        CompletableFuture<Void> result;
        synchronized (this) {
            if (next == null) {
                next = new CompletableFuture<>();
            }
            result = next.copy();
            if (isRunning) {
                return result;
            }
            isRunning = true;
        }
        runNext();
        return result;
    }

    private synchronized @Nullable CompletableFuture<Void> takeNext() {
        CompletableFuture<Void> waiting = next;
        next = null;
        isRunning = waiting != null;
        return waiting;
    }

    private void runNext() {
        CompletableFuture<Void> waiting = takeNext();
        if (waiting == null) {
            return;
        }
        var _ = Futures.attempt(attempt).whenComplete((isCurrent, thrown) -> {
            if (thrown == null && isCurrent) {
                waiting.complete(null);
            } else {
                waiting.completeExceptionally(
                        Failures.noLeader("this broker cannot get the current queues from the active controller")
                                .toException());
            }
            runNext();
        });
    }
}
