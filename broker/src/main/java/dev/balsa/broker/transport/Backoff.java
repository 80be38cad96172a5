package dev.balsa.broker.transport;

import java.time.Duration;
import java.util.random.RandomGenerator;

/** Capped exponential reconnect backoff with jitter. The first retry after an established connection is immediate. */
final class Backoff {
    private final long minNanos;
    private final long maxNanos;
    private final RandomGenerator random;
    private long nextNanos;

    Backoff(Duration min, Duration max, RandomGenerator random) {
        this.minNanos = min.toNanos();
        this.maxNanos = max.toNanos();
        this.random = random;
    }

    void reset() {
        nextNanos = 0;
    }

    /** Returns 50 to 100% of the current delay, so that brokers do not reconnect in lockstep. */
    long nextPauseNanos() {
        long pause = nextNanos;
        nextNanos = Math.min(maxNanos, Math.max(minNanos, 2 * pause));
        return pause == 0 ? 0 : pause / 2 + random.nextLong(pause / 2 + 1);
    }
}
