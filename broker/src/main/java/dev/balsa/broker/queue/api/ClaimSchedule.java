package dev.balsa.broker.queue.api;

import java.util.concurrent.TimeUnit;

/**
 * Interrupts a long series of last deliveries to one member, so that its other brokers can deliver their records. The
 * lock of {@link LastDeliveries} guards it.
 */
final class ClaimSchedule {
    private static final long MAX_CLAIMED_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Longer than a paused fetch takes to check again. */
    private static final long BREAK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private long claimedNanos;
    private long lastEndNanos;

    boolean mayClaim(long nowNanos) {
        if (claimedNanos >= MAX_CLAIMED_NANOS && nowNanos - lastEndNanos >= BREAK_NANOS) {
            claimedNanos = 0;
        }
        return claimedNanos < MAX_CLAIMED_NANOS;
    }

    void onClaimEnded(long startNanos, long nowNanos) {
        claimedNanos += nowNanos - startNanos;
        lastEndNanos = nowNanos;
    }
}
