package dev.balsa.log.write;

import dev.balsa.log.SyncTimes;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Measures journal fsync latency, including the fsync in flight. Updated by the journal thread, read by any thread. */
public final class SyncGauge {
    private static final int SMOOTHING = 8;
    private static final long NONE = Long.MIN_VALUE;
    private static final long SLOW_NANOS = 500_000_000L;
    private static final int SLOW_SYNCS = 4;
    private static final List<Long> BOUNDS_NANOS = LongStream.of(
                    100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 1_000_000, 10_000_000)
            .mapToObj(TimeUnit.MICROSECONDS::toNanos)
            .toList();

    private final MonotonicClock clock;
    private final AtomicLongArray counts = new AtomicLongArray(BOUNDS_NANOS.size() + 1);
    private final AtomicLong totalNanos = new AtomicLong();
    private volatile long startedNanos = NONE;
    private volatile long smoothedNanos;
    private volatile long lastNanos;
    private volatile int consecutiveSlowSyncs;
    private long simulatedNanos;

    public SyncGauge(MonotonicClock clock) {
        this.clock = clock;
    }

    /** Adds to the duration of each later fsync. For a simulation, whose clock stands still during a call. */
    public void simulateDelay(long nanos) {
        simulatedNanos = nanos;
    }

    void begin() {
        startedNanos = clock.nanos() - simulatedNanos;
    }

    /** Ends an fsync without data. It clears the slow state of an idle disk, but is no sample of the latency. */
    void endProbe() {
        lastNanos = Math.max(0, clock.nanos() - startedNanos);
        if (lastNanos < SLOW_NANOS / 2) {
            consecutiveSlowSyncs = 0;
        }
        startedNanos = NONE;
    }

    void end() {
        long duration = Math.max(0, clock.nanos() - startedNanos);
        lastNanos = duration;
        long before = smoothedNanos;
        smoothedNanos = before + (duration - before) / SMOOTHING;
        if (duration > SLOW_NANOS) {
            consecutiveSlowSyncs = Math.min(consecutiveSlowSyncs + 1, SLOW_SYNCS);
        } else if (duration < SLOW_NANOS / 2) {
            consecutiveSlowSyncs = 0;
        }
        startedNanos = NONE;
        int bucket = 0;
        while (bucket < BOUNDS_NANOS.size() && duration > BOUNDS_NANOS.get(bucket)) {
            bucket++;
        }
        counts.incrementAndGet(bucket);
        totalNanos.addAndGet(duration);
    }

    public SyncTimes times() {
        return new SyncTimes(
                BOUNDS_NANOS,
                IntStream.range(0, counts.length()).mapToObj(counts::get).toList(),
                totalNanos.get());
    }

    /** Whether several consecutive fsyncs were slow; the first fast one clears it. */
    public boolean isSlow() {
        return consecutiveSlowSyncs >= SLOW_SYNCS;
    }

    /** The moving average, or the age of the fsync in flight if greater. */
    public long nanos() {
        return Math.max(smoothedNanos, inFlightNanos());
    }

    /** The duration of the last fsync or probe, or the age of the one in flight if greater. */
    public long latestNanos() {
        return Math.max(lastNanos, inFlightNanos());
    }

    private long inFlightNanos() {
        long started = startedNanos;
        return started == NONE ? 0 : clock.nanos() - started;
    }
}
