package dev.balsa.broker.queue.api;

import dev.balsa.broker.error.Futures;
import dev.balsa.common.net.Backoff;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Repeats an idempotent call that ends locks whose receipts only this broker has, even after the client has left. No
 * client can repeat it, and a new leader keeps the locks for their whole duration. The limits on locks bound how many
 * of these run.
 */
final class UnlockRetry {
    /** Covers an election. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final long MIN_BACKOFF_MS = 20;
    private static final long MAX_BACKOFF_MS = 500;

    private final DeliveryDependencies shared;
    private final Futures.Start<Void> call;
    private final long deadlineNanos;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private int failures;

    private UnlockRetry(DeliveryDependencies shared, Futures.Start<Void> call) {
        this.shared = shared;
        this.call = call;
        deadlineNanos = shared.clock().nanos() + TIMEOUT_NANOS;
    }

    /** Fails with the last error once it is not retriable, the time is up or the broker stops. */
    static CompletableFuture<Void> start(DeliveryDependencies shared, Futures.Start<Void> call) {
        var retry = new UnlockRetry(shared, call);
        retry.attempt();
        return retry.done;
    }

    private void attempt() {
        var _ = Futures.attempt(call).whenComplete((_, thrown) -> {
            if (thrown == null) {
                done.complete(null);
            } else if (!Futures.failure(thrown).reason().isRetriable() || !scheduleAttempt()) {
                done.completeExceptionally(thrown);
            }
        });
    }

    private boolean scheduleAttempt() {
        if (shared.clock().nanos() - deadlineNanos >= 0) {
            return false;
        }
        long backoffMs = Backoff.exponential(MIN_BACKOFF_MS, MAX_BACKOFF_MS, ++failures);
        try {
            var _ = shared.timer().schedule(this::attempt, backoffMs, TimeUnit.MILLISECONDS);
            return true;
        } catch (RejectedExecutionException stopped) {
            return false;
        }
    }
}
