package dev.balsa.client.net;

import java.time.Duration;

/** Converts timeouts so that deadline arithmetic cannot overflow. */
public final class Timeouts {
    /** About 70 years. Even in nanoseconds, it can be added to a clock reading several times. */
    public static final long FOREVER_MS = Long.MAX_VALUE / 4 / 1_000_000;

    private static final Duration FOREVER = Duration.ofMillis(FOREVER_MS);

    private Timeouts() {}

    /**
     * Returns the timeout in milliseconds, at most {@link #FOREVER_MS}.
     *
     * @throws IllegalArgumentException if it is negative
     */
    public static long toMillis(Duration timeout) {
        if (timeout.isNegative()) {
            throw new IllegalArgumentException("the timeout " + timeout + " is negative");
        }
        return timeout.compareTo(FOREVER) > 0 ? FOREVER_MS : timeout.toMillis();
    }
}
