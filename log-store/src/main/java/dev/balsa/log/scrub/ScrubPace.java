package dev.balsa.log.scrub;

/** Lets the scrubbers of one data directory take turns, so that together they keep to the rate of one. Thread-safe. */
public final class ScrubPace {
    private long freeNanos;

    public ScrubPace(long nowNanos) {
        this.freeNanos = nowNanos;
    }

    /** Charges a step, and returns the time of the caller's next. */
    synchronized long charge(long nowNanos, long costNanos) {
        freeNanos = nowNanos + Math.max(0, freeNanos - nowNanos) + costNanos;
        return freeNanos;
    }
}
