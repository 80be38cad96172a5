package dev.balsa.raft.runtime;

/** Converts a monotonic clock into event loop ticks and records the times of recent ones. */
final class TickSchedule {
    /** Exceeds any election timeout, so older ticks are never needed. */
    private static final int HISTORY_TICKS = 1024;

    private final long tickNanos;
    private final int maxCatchUp;
    private final long[] nanosOfTick = new long[HISTORY_TICKS];
    private long tick;
    private long nextNanos;

    TickSchedule(long tickNanos, int maxCatchUp, long nowNanos) {
        this.tickNanos = tickNanos;
        this.maxCatchUp = maxCatchUp;
        this.nextNanos = nowNanos + tickNanos;
        nanosOfTick[0] = nowNanos;
    }

    /** The number of ticks to run now. Those beyond the catch-up limit are dropped. */
    int due(long nowNanos) {
        long lateNanos = nowNanos - nextNanos;
        if (lateNanos < 0) {
            return 0;
        }
        long missed = 1 + lateNanos / tickNanos;
        nextNanos += missed * tickNanos;
        return (int) Math.min(missed, maxCatchUp);
    }

    /** Records a tick at {@code nowNanos}, which must be read before any of the tick's effects. */
    void advance(long nowNanos) {
        tick++;
        nanosOfTick[(int) (tick % HISTORY_TICKS)] = nowNanos;
    }

    long tick() {
        return tick;
    }

    long tickNanos() {
        return tickNanos;
    }

    long nextNanos() {
        return nextNanos;
    }

    boolean isInHistory(long pastTick) {
        return pastTick >= 0 && pastTick <= tick && tick - pastTick < HISTORY_TICKS;
    }

    /** @param pastTick must satisfy {@link #isInHistory} */
    long nanosOf(long pastTick) {
        return nanosOfTick[(int) (pastTick % HISTORY_TICKS)];
    }
}
