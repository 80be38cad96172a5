package dev.balsa.client.serialization;

import dev.balsa.client.Headers;
import java.io.Closeable;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Serializes keys or values on the thread that calls {@code send}. Must be thread-safe.
 *
 * @param <T> the type to serialize
 */
@FunctionalInterface
public interface Serializer<T> extends Closeable {
    /**
     * Called once if the serializer comes from an option. One passed to the producer's constructor is used as it is.
     *
     * @param configs all options of the producer as given
     */
    default void configure(Map<String, ?> configs, boolean isKey) {}

    /**
     * @param data null for a record without a key, or a tombstone
     * @return null for no key or a tombstone
     */
    byte @Nullable [] serialize(String topic, @Nullable T data);

    /** The overload that the producer calls. It may add headers to the record. */
    default byte @Nullable [] serialize(String topic, Headers headers, @Nullable T data) {
        return serialize(topic, data);
    }

    /** Called when the producer closes. Must be idempotent, since one instance may serialize keys and values. */
    @Override
    default void close() {}
}
