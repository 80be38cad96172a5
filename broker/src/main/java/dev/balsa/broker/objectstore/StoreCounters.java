package dev.balsa.broker.objectstore;

import java.util.concurrent.atomic.LongAdder;

/** Collects {@link ObjectStoreStats}. Thread-safe. */
final class StoreCounters {
    final LongAdder requests = new LongAdder();
    final LongAdder bytesRead = new LongAdder();
    final LongAdder bytesWritten = new LongAdder();
    private final LongAdder errors = new LongAdder();
    private volatile String failure = "";

    void succeeded() {
        failure = "";
    }

    void failed(Exception cause) {
        errors.increment();
        failure = String.valueOf(cause.getMessage());
    }

    ObjectStoreStats stats() {
        return new ObjectStoreStats(requests.sum(), errors.sum(), bytesRead.sum(), bytesWritten.sum(), failure);
    }
}
