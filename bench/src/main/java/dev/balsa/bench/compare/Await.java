package dev.balsa.bench.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Polls a condition with a timeout. */
public final class Await {
    private static final long POLL_INTERVAL_MS = 50;

    private Await() {}

    /** A condition that may perform I/O. */
    @FunctionalInterface
    public interface Condition {
        boolean holds() throws IOException;
    }

    public static void until(String description, Duration limit, Condition condition) throws IOException {
        long deadlineNanos = System.nanoTime() + limit.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IOException("no " + description + " within " + limit.toSeconds() + " s");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_INTERVAL_MS));
        }
    }

    public static void pause(Duration time) throws IOException {
        long endNanos = System.nanoTime() + time.toNanos();
        until("end of a pause", time.plusSeconds(10), () -> System.nanoTime() - endNanos >= 0);
    }
}
