package dev.balsa.common.net;

import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Capped exponential backoff with jitter, so that callers that fail together do not retry together. */
public final class Backoff {
    private static final double JITTER = 0.2;

    private final long initialMs;
    private final long maxMs;
    private final RandomGenerator random;

    /** The initial delay is capped at {@code maxMs}. */
    public Backoff(long initialMs, long maxMs, RandomGenerator random) {
        this.initialMs = Math.min(initialMs, maxMs);
        this.maxMs = maxMs;
        this.random = random;
    }

    /** Returns 80 to 120% of the delay after this many consecutive failures, starting at 1. */
    public long delayMs(int failures) {
        return jittered(exponential(initialMs, maxMs, failures));
    }

    /** Returns 50 to 100% of the delay, so it never exceeds the maximum; 0 if there was no failure. */
    public long equalJitterNanos(int failures) {
        long half = TimeUnit.MILLISECONDS.toNanos(exponential(initialMs, maxMs, failures)) / 2;
        return failures == 0 ? 0 : half + random.nextLong(half + 1);
    }

    /**
     * Returns the delay without jitter, in the unit of the arguments: {@code initial} after at most one failure, twice
     * as much after each further one, and never more than {@code max}.
     */
    public static long exponential(long initial, long max, int failures) {
        // A double saturates where a shift would overflow.
        return Math.min(max, (long) Math.scalb((double) initial, Math.max(1, failures) - 1));
    }

    /** Returns 80 to 120% of the given delay. */
    public long jittered(long delayMs) {
        return Math.max(0, Math.round(delayMs * (1 - JITTER + 2 * JITTER * random.nextDouble())));
    }

    public long initialMs() {
        return initialMs;
    }

    public long maxMs() {
        return maxMs;
    }
}
