package dev.balsa.client.net;

/**
 * The time for which the calls of one method may wait behind a proxy, which may have given them to a frozen broker. It
 * follows the delays of the responses, so that a slow broker is not taken for a frozen one. Times are in milliseconds.
 * Thread-safe.
 */
public final class AttemptTimeout {
    private static final long MIN_MS = 1_500;
    private static final double HALF_LIFE_MS = 10_000;

    private double peakMs;
    private long peakAtMs;

    /** Returns the time, beyond its wait, that a call gets if it started then. */
    public synchronized long timeoutMs(long startedAtMs) {
        return Math.max(MIN_MS, (long) decayedMs(startedAtMs));
    }

    /** @param delayMs the time that a call took beyond its wait */
    public synchronized void onResponse(long delayMs, long nowMs) {
        peakMs = Math.max(decayedMs(nowMs), 2.0 * delayMs);
        peakAtMs = nowMs;
    }

    private double decayedMs(long atMs) {
        return peakMs * Math.pow(0.5, Math.max(0, atMs - peakAtMs) / HALF_LIFE_MS);
    }
}
