package dev.balsa.client.consumer;

import dev.balsa.client.Headers;
import dev.balsa.client.SerializationException;
import dev.balsa.client.TimestampType;
import dev.balsa.client.TopicPartition;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A record could not be deserialized. Every poll throws this until the application seeks past the record. Carries the
 * raw record, for example for a dead letter topic (KIP-1036).
 */
public final class RecordDeserializationException extends SerializationException {
    private static final long serialVersionUID = 1L;

    /** The part of the record that failed. */
    public enum DeserializationExceptionOrigin {
        KEY,
        VALUE
    }

    private final DeserializationExceptionOrigin origin;

    @SuppressWarnings("serial") // Exceptions of this library are not serialised.
    private final ConsumerRecord<ByteBuffer, ByteBuffer> raw;

    RecordDeserializationException(
            DeserializationExceptionOrigin origin, ConsumerRecord<ByteBuffer, ByteBuffer> raw, Throwable cause) {
        super(
                "the record of " + raw.topic() + "-" + raw.partition() + " at offset " + raw.offset()
                        + " cannot be deserialized: " + cause + "; seek past it to continue",
                cause);
        this.origin = origin;
        this.raw = raw;
    }

    /** Returns whether the key or the value failed. */
    public DeserializationExceptionOrigin origin() {
        return origin;
    }

    /** Returns the record's partition. */
    public TopicPartition topicPartition() {
        return new TopicPartition(raw.topic(), raw.partition());
    }

    /** Returns the record's offset. Seek to the next one to skip the record. */
    public long offset() {
        return raw.offset();
    }

    /** Returns the record's timestamp in epoch milliseconds. */
    public long timestamp() {
        return raw.timestamp();
    }

    /** Returns whether the producer or the broker set the record's timestamp. */
    public TimestampType timestampType() {
        return raw.timestampType();
    }

    /** Returns the serialized key, or null if the record has none. */
    public @Nullable ByteBuffer keyBuffer() {
        return raw.key();
    }

    /** Returns the serialized value, or null for a tombstone. */
    public @Nullable ByteBuffer valueBuffer() {
        return raw.value();
    }

    /** Returns the record's headers. */
    public Headers headers() {
        return raw.headers();
    }
}
