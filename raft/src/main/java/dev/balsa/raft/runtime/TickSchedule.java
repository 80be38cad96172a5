package dev.balsa.raft.runtime;

/**
 * Converts a monotonic clock into event loop ticks and records the times of recent ones. Ticks slow down or stop while
 * the loop has a backlog, which is safe: timeouts count ticks and only get longer, whereas the read lease ends by the
 * clock.
 */
final class TickSchedule {
    /** Exceeds any election timeout, so older ticks are never needed. */
    private static final int HISTORY_TICKS = 1024;

    /** With five heartbeats per election timeout, a loop with a backlog still sends them in time for its peers. */
    static final int MAX_SLOWDOWN = 3;

    /**
     * Ticks stop while an event has waited for this many. They then produce heartbeats no faster than the loop
     * processes the responses, and a round trip through two backlogs takes less than half of the default election
     * timeout.
     */
    private static final int MAX_BACKLOG_TICKS = 4;

    /** Covers the longest ping interval, and bounds the extra ticks that a paused process replays. */
    private static final int MAX_DEFERRED_TICKS = 4;

    private final long tickNanos;
    private final int maxCatchUp;
    private final long[] nanosOfTick = new long[HISTORY_TICKS];
    private long tick;
    private long nextNanos;
    private long backlogEndNanos;

    /** The time of tick 0 if the ticks had kept up with the clock since the last lag was reported. */
    private long originNanos;

    private boolean wasPaused;
    private boolean hasBacklog;
    private int backlogTicks;
    private long deferredTicks;

    TickSchedule(long tickNanos, int maxCatchUp, long nowNanos) {
        this.tickNanos = tickNanos;
        this.maxCatchUp = maxCatchUp;
        this.nextNanos = nowNanos + tickNanos;
        this.backlogEndNanos = nowNanos;
        this.originNanos = nowNanos;
        nanosOfTick[0] = nowNanos;
    }

    /** The number of ticks to run now. A delay beyond the catch-up limit is a pause, whose ticks are dropped. */
    int due(long nowNanos) {
        long lateNanos = nowNanos - nextNanos;
        if (lateNanos < 0 || (hasBacklog && (nowNanos - backlogEndNanos < 0 || backlogTicks >= MAX_BACKLOG_TICKS))) {
            return 0;
        }
        long missed = 1 + lateNanos / tickNanos;
        nextNanos += missed * tickNanos;
        boolean isPause = missed > maxCatchUp + deferredTicks;
        wasPaused |= isPause;
        int due = (int) (isPause ? 1 + deferredTicks : missed);
        deferredTicks = 0;
        return due;
    }

    /** Returns the time of a future tick. The ticks before it may run late, and are not dropped. */
    long deferUntil(long dueTick) {
        deferredTicks = Math.clamp(dueTick - tick - 1, 0, MAX_DEFERRED_TICKS);
        return nextNanos + deferredTicks * tickNanos;
    }

    /** Records a tick at {@code nowNanos}, which must be read before any of the tick's effects. */
    void advance(long nowNanos) {
        tick++;
        nanosOfTick[(int) (tick % HISTORY_TICKS)] = nowNanos;
    }

    /** Reserves time for a backlog before the next tick, at least as much as the ticks of this iteration took. */
    void onTicksDone(long nowNanos) {
        long beganNanos = nanosOf(tick);
        backlogEndNanos = beganNanos + Math.max(MAX_SLOWDOWN * tickNanos, 2 * (nowNanos - beganNanos));
    }

    /**
     * Merges the overdue ticks into one. Replayed after a heartbeat that was just processed, they would shorten the
     * election timeout on which the leader's read lease relies.
     *
     * @param areEventsLeft whether the loop has a backlog, which may hold the responses that its timeouts wait for
     */
    void onEventsProcessed(long nowNanos, boolean areEventsLeft) {
        hasBacklog = areEventsLeft;
        if (nowNanos - nextNanos > 0) {
            wasPaused |= nowNanos - nextNanos >= maxCatchUp * tickNanos;
            nextNanos = nowNanos;
        }
    }

    /** Returns whether the event loop has been paused since the last call. */
    boolean pollPause() {
        boolean result = wasPaused;
        wasPaused = false;
        return result;
    }

    /** Returns true whenever the ticks have fallen a few more behind the clock. Call after running the due ticks. */
    boolean pollLag(long nowNanos) {
        long lagTicks = (nowNanos - originNanos) / tickNanos - tick;
        if (lagTicks < MAX_SLOWDOWN) {
            return false;
        }
        originNanos += lagTicks * tickNanos;
        return true;
    }

    boolean hasBacklog() {
        return hasBacklog;
    }

    /**
     * Returns an event to queue behind the backlog. Until it runs, the current tick counts towards the backlog's age.
     */
    Runnable markBacklog() {
        backlogTicks++;
        return () -> backlogTicks--;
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
