package dev.balsa.client.consumer;

import dev.balsa.client.Headers;
import dev.balsa.client.TimestampType;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A consumed record.
 *
 * @param <K> the key type
 * @param <V> the value type
 * @param timestamp in epoch milliseconds
 * @param serializedKeySize in bytes, uncompressed; {@link #NULL_SIZE} without a key
 * @param serializedValueSize in bytes, uncompressed; {@link #NULL_SIZE} for a tombstone
 * @param key null if there is none
 * @param value null for a tombstone
 * @param leaderEpoch term of the leader that wrote it
 */
public record ConsumerRecord<K, V>(
        String topic,
        int partition,
        long offset,
        long timestamp,
        TimestampType timestampType,
        int serializedKeySize,
        int serializedValueSize,
        @Nullable K key,
        @Nullable V value,
        Headers headers,
        Optional<Integer> leaderEpoch) {
    public static final long NO_TIMESTAMP = -1;
    public static final int NULL_SIZE = -1;

    public ConsumerRecord {
        Arguments.require(topic, "the topic");
        Arguments.require(headers, "the headers");
    }

    /** Creates a record without a timestamp or headers, for tests. */
    public ConsumerRecord(String topic, int partition, long offset, @Nullable K key, @Nullable V value) {
        this(
                topic,
                partition,
                offset,
                NO_TIMESTAMP,
                TimestampType.NO_TIMESTAMP_TYPE,
                NULL_SIZE,
                NULL_SIZE,
                key,
                value,
                new Headers(),
                Optional.empty());
    }
}
