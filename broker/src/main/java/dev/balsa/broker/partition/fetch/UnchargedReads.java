package dev.balsa.broker.partition.fetch;

import java.util.concurrent.TimeUnit;

/**
 * Bounds the segment reads of regular size that wait for their event loops. They are charged only on the loop, so one
 * for every open fetch could pile up before a busy one. Thread-safe.
 */
public final class UnchargedReads {
    static final long MAX_BYTES = 8 << 20;

    /** A replica that stops never takes its reads. */
    private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private long bytes;
    private long addedNanos;

    UnchargedReads() {}

    synchronized boolean hasRoom(long nowNanos) {
        if (nowNanos - addedNanos >= EXPIRY_NANOS) {
            bytes = 0;
        }
        return bytes < MAX_BYTES;
    }

    synchronized void add(long more, long nowNanos) {
        bytes += more;
        addedNanos = nowNanos;
    }

    synchronized void remove(long less) {
        bytes = Math.max(0, bytes - less);
    }
}
