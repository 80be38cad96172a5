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

    private static final int MAX_WAITS = 4;
    private static final long WAIT_MS = 5;

    private long bytes;
    private long addedNanos;

    UnchargedReads() {}

    /** Blocks briefly, since the loop usually makes room at once, and thousands of repeated reads would delay it. */
    synchronized boolean awaitRoom(long nowNanos) {
        if (nowNanos - addedNanos >= EXPIRY_NANOS) {
            bytes = 0;
        }
        try {
            for (int i = 0; i < MAX_WAITS && bytes >= MAX_BYTES; i++) {
                wait(WAIT_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return bytes < MAX_BYTES;
    }

    synchronized void add(long more, long nowNanos) {
        bytes += more;
        addedNanos = nowNanos;
    }

    synchronized void remove(long less) {
        bytes = Math.max(0, bytes - less);
        notifyAll();
    }
}
