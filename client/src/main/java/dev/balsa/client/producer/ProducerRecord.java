package dev.balsa.client.producer;

import dev.balsa.client.Header;
import dev.balsa.client.Headers;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record to send. Only its headers are mutable, until it is sent.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public final class ProducerRecord<K, V> {
    private final String topic;
    private final @Nullable Integer partition;
    private final @Nullable Long timestamp;
    private final @Nullable K key;
    private final @Nullable V value;
    private final Headers headers;

    /**
     * @param partition null to use the partitioner
     * @param timestamp epoch milliseconds; null for the time of the send
     * @param key null if there is none
     * @param value null for a tombstone
     * @param headers copied; null if there are none
     * @throws IllegalArgumentException if the topic is null, or the partition or timestamp is negative
     */
    public ProducerRecord(
            String topic,
            @Nullable Integer partition,
            @Nullable Long timestamp,
            @Nullable K key,
            @Nullable V value,
            @Nullable Iterable<Header> headers) {
        if (topic == null) {
            throw new IllegalArgumentException("the topic is null");
        }
        if (partition != null && partition < 0) {
            throw new IllegalArgumentException("partition " + partition + " is negative");
        }
        if (timestamp != null && timestamp < 0) {
            throw new IllegalArgumentException("timestamp " + timestamp + " is negative");
        }
        this.topic = topic;
        this.partition = partition;
        this.timestamp = timestamp;
        this.key = key;
        this.value = value;
        this.headers = new Headers(headers);
    }

    public ProducerRecord(
            String topic, @Nullable Integer partition, @Nullable Long timestamp, @Nullable K key, @Nullable V value) {
        this(topic, partition, timestamp, key, value, null);
    }

    public ProducerRecord(
            String topic,
            @Nullable Integer partition,
            @Nullable K key,
            @Nullable V value,
            @Nullable Iterable<Header> headers) {
        this(topic, partition, null, key, value, headers);
    }

    public ProducerRecord(String topic, @Nullable Integer partition, @Nullable K key, @Nullable V value) {
        this(topic, partition, null, key, value, null);
    }

    public ProducerRecord(String topic, @Nullable K key, @Nullable V value) {
        this(topic, null, null, key, value, null);
    }

    public ProducerRecord(String topic, @Nullable V value) {
        this(topic, null, null, null, value, null);
    }

    /** Returns the topic to write to. */
    public String topic() {
        return topic;
    }

    /** Returns the partition to write to, or null if the partitioner chooses. */
    public @Nullable Integer partition() {
        return partition;
    }

    /** Returns the timestamp in epoch milliseconds, or null for the time of the send. */
    public @Nullable Long timestamp() {
        return timestamp;
    }

    /** Returns the key, or null if there is none. */
    public @Nullable K key() {
        return key;
    }

    /** Returns the value, or null for a tombstone. */
    public @Nullable V value() {
        return value;
    }

    /** Returns the headers, which may be changed until the record is sent. */
    public Headers headers() {
        return headers;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ProducerRecord<?, ?> record
                && topic.equals(record.topic)
                && Objects.equals(partition, record.partition)
                && Objects.equals(timestamp, record.timestamp)
                && Objects.equals(key, record.key)
                && Objects.equals(value, record.value)
                && headers.equals(record.headers);
    }

    @Override
    public int hashCode() {
        return Objects.hash(topic, partition, timestamp, key, value, headers);
    }

    @Override
    public String toString() {
        return "ProducerRecord[topic=" + topic + ", partition=" + partition + ", timestamp=" + timestamp + ", key="
                + key + ", value=" + value + ", headers=" + headers + "]";
    }
}
