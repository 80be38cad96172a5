package dev.balsa.broker.retention;

import dev.balsa.raft.runtime.MonotonicClock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The clock for time-based retention. Follows the wall clock at no more than twice real speed, so a forward jump leaves
 * operators time to react before data expires. Pauses after a backward jump. Thread-safe.
 */
public final class RetentionClock {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionClock.class);
    private static final int MAX_SPEEDUP = 2;
    private static final long NANOS_PER_MS = 1_000_000;

    /** Smaller jumps are normal clock adjustments. */
    private static final long REPORTED_JUMP_MS = 60_000;

    private final LongSupplier wallClock;
    private final MonotonicClock clock;
    private long nowMs;
    private long atNanos;
    private boolean isBehind;

    /** @param wallClock milliseconds since the Unix epoch */
    public RetentionClock(LongSupplier wallClock, MonotonicClock clock) {
        this.wallClock = wallClock;
        this.clock = clock;
        this.nowMs = wallClock.getAsLong();
        this.atNanos = clock.nanos();
    }

    /** Returns milliseconds since the Unix epoch; never decreases. */
    public synchronized long nowMs() {
        long wallMs = wallClock.getAsLong();
        long elapsedMs = (clock.nanos() - atNanos) / NANOS_PER_MS;
        long latestMs = nowMs + MAX_SPEEDUP * elapsedMs;
        // Advance by whole milliseconds, so that the remainder carries over.
        atNanos += elapsedMs * NANOS_PER_MS;
        nowMs = Math.max(nowMs, Math.min(wallMs, latestMs));
        boolean wasBehind = isBehind;
        isBehind = wallMs - nowMs > REPORTED_JUMP_MS;
        if (isBehind && !wasBehind) {
            LOG.warn(
                    "The system clock jumped forward; retention lags it by {} ms and catches up at double "
                            + "speed. If the clock is wrong, correct it before records expire",
                    wallMs - nowMs);
        }
        return nowMs;
    }
}
