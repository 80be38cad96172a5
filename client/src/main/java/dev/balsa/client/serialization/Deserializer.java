package dev.balsa.client.serialization;

import dev.balsa.client.Headers;
import java.io.Closeable;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Deserializes keys or values on the thread that calls {@code poll}. The consumer does not call it for a missing key or
 * a tombstone; the built-in deserializers map null to null.
 *
 * @param <T> the deserialized type
 */
@FunctionalInterface
public interface Deserializer<T> extends Closeable {
    /**
     * Called once if the deserializer comes from an option. One passed to the consumer's constructor is used as it is.
     *
     * @param configs all options of the consumer as given
     */
    default void configure(Map<String, ?> configs, boolean isKey) {}

    /** Decodes a key or value. An exception fails the poll at this record. */
    @Nullable
    T deserialize(String topic, byte[] data);

    /** The overload that the consumer calls. */
    default @Nullable T deserialize(String topic, Headers headers, byte[] data) {
        return deserialize(topic, data);
    }

    /** Called when the consumer closes. Must be idempotent, since one instance may deserialize keys and values. */
    @Override
    default void close() {}
}
