package dev.balsa.broker.replication.store;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * An ordered key-value store. Batches are atomic across families and become durable in write order, at the latest
 * on {@link #flush}. A crash may lose the newest unflushed batches. Thread-safe.
 */
public interface StateStore extends StateRows, AutoCloseable {
    /** A column family, with its own key space. */
    enum Family {
        /** State of replicated state machines, keys prefixed with the group. */
        META,
        /** Idempotent producers of partitions, keys prefixed with the group. */
        PRODUCERS,
        /** Unreplicated state of this broker. */
        LOCAL
    }

    /** Rows as of one moment. Holds disk space until it is closed. */
    interface View extends StateRows, AutoCloseable {
        /** Idempotent, and does not block. */
        @Override
        void close();
    }

    /** Returns a view of at least the rows with this key prefix, which later writes do not change. Does not block. */
    View view(Family family, byte[] prefix) throws IOException;

    void write(StateBatch batch) throws IOException;

    /**
     * Makes all earlier writes durable. Blocking.
     *
     * @throws IOException on failure; retriable if the cause is {@link dev.balsa.log.io.DiskFull}
     */
    void flush() throws IOException;

    /** Returns the reason for a permanent failure, or null if the store is healthy. */
    @Nullable
    String failure();

    /** Flushes and closes. */
    @Override
    void close() throws IOException;
}
