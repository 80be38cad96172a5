package dev.balsa.broker.peer.transport;

import java.time.Duration;

/**
 * Measures how long a connection has been unused, without reading a clock for each use. Time is counted in periodic
 * checks, so that a pause of this process never looks like a silent peer.
 */
final class IdleTimer {
    private final Duration checkInterval;
    private volatile boolean isUsed = true;
    private long idleChecks;

    IdleTimer(Duration checkInterval) {
        this.checkInterval = checkInterval;
    }

    /** Thread-safe. */
    void onUse() {
        if (!isUsed) {
            isUsed = true;
        }
    }

    /** Starts the time again from this check. On the thread of {@link #check}. */
    void restart() {
        idleChecks = 0;
    }

    /** Returns whether the connection has been unused for this long. Called once per interval, by one thread. */
    boolean check(Duration limit) {
        if (isUsed) {
            isUsed = false;
            idleChecks = 0;
            return false;
        }
        return ++idleChecks * checkInterval.toNanos() >= limit.toNanos();
    }
}
