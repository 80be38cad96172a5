package dev.balsa.client.group;

/** Tracks {@code max.poll.interval.ms}. Written by the application thread, read by the heartbeat thread. */
final class PollTimer {
    private final long maxIntervalMs;
    private volatile long endedAtMs;
    private volatile boolean polling;

    PollTimer(long maxIntervalMs, long nowMs) {
        this.maxIntervalMs = maxIntervalMs;
        this.endedAtMs = nowMs;
    }

    void begin() {
        polling = true;
    }

    void end(long nowMs) {
        endedAtMs = nowMs;
        polling = false;
    }

    /** Returns the deadline for the next poll, or {@code Long.MAX_VALUE} during a poll. */
    long overdueAtMs() {
        // Read the flag first: end() updates the time before clearing it.
        boolean now = polling;
        return now ? Long.MAX_VALUE : endedAtMs + maxIntervalMs;
    }

    long maxIntervalMs() {
        return maxIntervalMs;
    }
}
