package dev.balsa.log.write;

import dev.balsa.raft.runtime.MonotonicClock;

/** Measures journal fsync latency, including the fsync in flight. Updated by the journal thread, read by any thread. */
public final class SyncGauge {
    private static final int SMOOTHING = 8;
    private static final long NONE = Long.MIN_VALUE;
    private static final long SLOW_NANOS = 500_000_000L;
    private static final int SLOW_SYNCS = 4;

    private final MonotonicClock clock;
    private volatile long startedNanos = NONE;
    private volatile long smoothedNanos;
    private volatile int consecutiveSlowSyncs;

    public SyncGauge(MonotonicClock clock) {
        this.clock = clock;
    }

    void begin() {
        startedNanos = clock.nanos();
    }

    void end() {
        long duration = Math.max(0, clock.nanos() - startedNanos);
        long before = smoothedNanos;
        smoothedNanos = before + (duration - before) / SMOOTHING;
        if (duration > SLOW_NANOS) {
            consecutiveSlowSyncs = Math.min(consecutiveSlowSyncs + 1, SLOW_SYNCS);
        } else if (duration < SLOW_NANOS / 2) {
            consecutiveSlowSyncs = 0;
        }
        startedNanos = NONE;
    }

    /** Whether several consecutive fsyncs were slow; the first fast one clears it. */
    public boolean isSlow() {
        return consecutiveSlowSyncs >= SLOW_SYNCS;
    }

    /** The moving average, or the age of the fsync in flight if greater. */
    public long nanos() {
        long started = startedNanos;
        long elapsed = started == NONE ? 0 : clock.nanos() - started;
        return Math.max(smoothedNanos, elapsed);
    }
}
