package dev.balsa.bench.figures;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Polls a condition with a timeout. */
final class Await {
    private Await() {}

    /** A condition that may perform I/O. */
    @FunctionalInterface
    interface Condition {
        boolean holds() throws IOException;
    }

    static void until(String description, Duration timeout, Condition condition) throws IOException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IOException(description + " did not happen within " + timeout.toSeconds() + " s");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
        }
    }

    static void pause(Duration time) throws IOException {
        long endNanos = System.nanoTime() + time.toNanos();
        until("time", time.plusSeconds(10), () -> System.nanoTime() - endNanos >= 0);
    }
}
