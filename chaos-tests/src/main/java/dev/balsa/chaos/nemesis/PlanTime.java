package dev.balsa.chaos.nemesis;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Sleeps for times given by a fault plan. Not for waiting on a condition. */
public final class PlanTime {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private PlanTime() {}

    public static void elapse(long durationMs) throws InterruptedException {
        until(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(durationMs));
    }

    /** Returns soon after {@code isCancelled} holds, if that is earlier. */
    static void until(long nanos, BooleanSupplier isCancelled) throws InterruptedException {
        for (long now = System.nanoTime(); nanos - now > 0 && !isCancelled.getAsBoolean(); now = System.nanoTime()) {
            until(now + Math.min(nanos - now, POLL_NANOS));
        }
    }

    /** @param nanos a {@link System#nanoTime} value; returns immediately if it has passed */
    private static void until(long nanos) throws InterruptedException {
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
