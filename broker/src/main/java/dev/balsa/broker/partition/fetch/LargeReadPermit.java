package dev.balsa.broker.partition.fetch;

import java.util.concurrent.TimeUnit;

/**
 * Lets one large segment read at a time wait for its event loop. The size of a batch is known only once it has been
 * read, and it is charged only on the loop, so any number could pile up before a busy one. Thread-safe.
 */
public final class LargeReadPermit {
    static final int MAX_REGULAR_BYTES = 4 << 20;

    /** A replica that stops never releases its permit. */
    private static final long PERMIT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private boolean isTaken;
    private long takenNanos;

    LargeReadPermit() {}

    synchronized boolean tryTake(long nowNanos) {
        if (isTaken && nowNanos - takenNanos < PERMIT_NANOS) {
            return false;
        }
        isTaken = true;
        takenNanos = nowNanos;
        return true;
    }

    synchronized void end() {
        isTaken = false;
    }
}
