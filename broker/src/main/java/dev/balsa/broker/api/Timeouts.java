package dev.balsa.broker.api;

import java.util.concurrent.TimeUnit;

/** Request timeouts. */
public final class Timeouts {
    public static final long DEFAULT_MS = 30_000;
    private static final long MAX_MS = 300_000;
    /** Replicas check deadlines only once per tick, and the response needs time to reach the client. */
    private static final long MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(75);

    private Timeouts() {}
    /** Returns the shorter of a request's timeout and the time to its client's deadline, less a response margin. */
    public static long effectiveNanos(long timeoutMs, long remainingNanos) {
        long nanos = Math.min(TimeUnit.MILLISECONDS.toNanos(Math.min(timeoutMs, MAX_MS)), remainingNanos);
        return nanos - Math.min(MARGIN_NANOS, nanos / 4);
    }
}
