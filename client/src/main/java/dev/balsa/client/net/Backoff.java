package dev.balsa.client.net;

import java.util.random.RandomGenerator;

/** Exponential backoff with 20 % jitter, so that clients that fail together do not retry together. */
public final class Backoff {
    private static final double JITTER = 0.2;
    private static final int MAX_DOUBLINGS = 30;

    private final long initialMs;
    private final long maxMs;
    private final RandomGenerator random;

    /** The initial delay is capped at {@code maxMs}. */
    public Backoff(long initialMs, long maxMs, RandomGenerator random) {
        this.initialMs = Math.min(initialMs, maxMs);
        this.maxMs = maxMs;
        this.random = random;
    }

    /** Returns the delay after this many consecutive failures, starting at 1. */
    public long delayMs(int failures) {
        long doubled = initialMs << Math.min(MAX_DOUBLINGS, Math.max(0, failures - 1));
        return jittered(Math.min(maxMs, Math.max(initialMs, doubled)));
    }

    long jittered(long delayMs) {
        return Math.max(0, Math.round(delayMs * (1 - JITTER + 2 * JITTER * random.nextDouble())));
    }

    long initialMs() {
        return initialMs;
    }

    long maxMs() {
        return maxMs;
    }
}
