package dev.balsa.cli.perf;

import java.time.Duration;

/** The consumer under test. */
public interface RecordSource extends AutoCloseable {
    /** Receives each consumed record. */
    @FunctionalInterface
    interface Visitor {
        void onRecord(int keyBytes, byte[] value);
    }

    /** Passes the available records to the visitor, waiting up to the timeout for the first one. */
    void poll(Duration timeout, Visitor visitor);

    @Override
    void close();
}
