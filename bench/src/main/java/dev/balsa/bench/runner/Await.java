package dev.balsa.bench.runner;

import java.time.Duration;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;

/** Awaitility configured for measurements: no initial delay and no extra thread. */
public final class Await {
    /** Far above any result, so that only a hang exceeds it. */
    public static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** Some waits are themselves measured, so this bounds their resolution. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(2);

    /** For conditions that send requests, which would otherwise load the system under test. */
    private static final Duration REMOTE_POLL_INTERVAL = Duration.ofMillis(50);

    private Await() {}

    /** Polls every 2 ms. */
    public static void until(String description, Callable<Boolean> condition) {
        poll(description, TIMEOUT, POLL_INTERVAL, condition);
    }

    /** Polls every 50 ms. */
    public static void untilRemote(String description, Callable<Boolean> condition) {
        untilRemote(description, TIMEOUT, condition);
    }

    public static void untilRemote(String description, Duration timeout, Callable<Boolean> condition) {
        poll(description, timeout, REMOTE_POLL_INTERVAL, condition);
    }

    public static void poll(String description, Duration timeout, Duration interval, Callable<Boolean> condition) {
        Awaitility.await(description)
                .dontCatchUncaughtExceptions()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(interval)
                .atMost(timeout)
                .until(condition);
    }

    public static void pause(Duration time) {
        Awaitility.await()
                .dontCatchUncaughtExceptions()
                .pollInSameThread()
                .pollDelay(time)
                .forever()
                .until(() -> true);
    }

    public static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
