package dev.balsa.broker.metric;

import java.util.concurrent.Executor;

/** Supplies some of a broker's metrics. Thread-safe; never waits for an event loop, a disk or a peer. */
public interface MetricSource {
    long POLL_INTERVAL_MS = 3_000;

    /** Adds the current values. Called for every scrape. */
    void collect(Samples samples);

    /**
     * Starts to read the values that {@link #collect} would have to wait for. Called every {@link #POLL_INTERVAL_MS}.
     *
     * @param thread the one that makes all of these calls
     */
    default void poll(Executor thread) {}
}
