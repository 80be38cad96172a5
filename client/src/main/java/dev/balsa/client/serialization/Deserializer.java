package dev.balsa.client.serialization;

/**
 * Deserializes keys or values. Never called with null.
 *
 * @param <T> the deserialized type
 */
@FunctionalInterface
public interface Deserializer<T> {
    T deserialize(String topic, byte[] data);
}
