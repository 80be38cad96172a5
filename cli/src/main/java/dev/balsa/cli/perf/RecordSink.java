package dev.balsa.cli.perf;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The producer under test. */
public interface RecordSink extends AutoCloseable {
    /** Called once per record, on any thread. */
    @FunctionalInterface
    interface Acknowledgements {
        /**
         * A record was acknowledged or has failed.
         *
         * @param dueNanos the value passed to {@code send}
         */
        void onCompletion(long dueNanos, int sizeBytes, @Nullable Exception failure);
    }

    /**
     * Sends asynchronously; may block on backpressure.
     *
     * @param dueNanos the scheduled send time ({@code System.nanoTime}), passed on to the callback
     */
    void send(byte @Nullable [] key, byte[] value, long dueNanos);

    /** Closes the sink, abandoning records that are unacknowledged after the timeout. */
    void close(Duration timeout);

    @Override
    default void close() {
        close(Duration.ofSeconds(60));
    }
}
