package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;

/** A record could not be deserialized. Every poll throws this until the application seeks past the record. */
public final class RecordDeserializationException extends BalsaException {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial") // Exceptions of this library are not serialised.
    private final TopicPartition partition;

    private final long offset;

    RecordDeserializationException(TopicPartition partition, long offset, RuntimeException cause) {
        super(
                "SERIALIZATION",
                "the record of " + partition + " at offset " + offset + " cannot be deserialised: " + cause
                        + "; seek past it to continue",
                false,
                true,
                cause);
        this.partition = partition;
        this.offset = offset;
    }

    public TopicPartition topicPartition() {
        return partition;
    }

    public long offset() {
        return offset;
    }
}
