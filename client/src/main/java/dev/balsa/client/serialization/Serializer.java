package dev.balsa.client.serialization;

/**
 * Serializes keys or values. Must be thread-safe. Never called with null.
 *
 * @param <T> the type to serialize
 */
@FunctionalInterface
public interface Serializer<T> {
    /** The bytes are not copied: they must not change afterwards. */
    byte[] serialize(String topic, T data);
}
