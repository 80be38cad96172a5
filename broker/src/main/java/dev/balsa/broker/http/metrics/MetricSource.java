package dev.balsa.broker.http.metrics;

/** Supplies some of a broker's metrics. Thread-safe; never waits for an event loop, a disk or a peer. */
public interface MetricSource {
    void collect(Samples samples);
}
