package dev.balsa.client.producer;

import dev.balsa.client.Cluster;
import dev.balsa.client.Configurable;
import java.io.Closeable;
import org.jspecify.annotations.Nullable;

/** Chooses the partition for records that do not specify one. Implementations must be thread-safe. */
@FunctionalInterface
public interface Partitioner extends Configurable, Closeable {
    /**
     * Chooses the partition for a record.
     *
     * @param keyBytes the serialized key; null if there is none
     * @param valueBytes the serialized value; null for a tombstone
     * @param cluster knows at least one partition of the topic
     * @return the number of a partition of the topic
     */
    int partition(
            String topic,
            @Nullable Object key,
            byte @Nullable [] keyBytes,
            @Nullable Object value,
            byte @Nullable [] valueBytes,
            Cluster cluster);

    /** Called when the producer closes. */
    @Override
    default void close() {}
}
