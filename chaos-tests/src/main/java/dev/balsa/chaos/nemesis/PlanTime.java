package dev.balsa.chaos.nemesis;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Sleeps for times given by a fault plan. Not for waiting on a condition. */
public final class PlanTime {
    private PlanTime() {}

    public static void elapse(long durationMs) throws InterruptedException {
        until(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(durationMs));
    }

    /** @param nanos a {@link System#nanoTime} value; returns immediately if it has passed */
    static void until(long nanos) throws InterruptedException {
        long restNanos = nanos - System.nanoTime();
        if (restNanos <= 0) {
            return;
        }
        try {
            var _ = new CompletableFuture<>()
                    .completeOnTimeout(true, restNanos, TimeUnit.NANOSECONDS)
                    .get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }
}
