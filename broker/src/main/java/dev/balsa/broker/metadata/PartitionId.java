package dev.balsa.broker.metadata;

/** A topic name and partition number. The name may be untrusted input, so print it only through {@link #toString}. */
public record PartitionId(String topic, int partition) {
    /** Escapes the topic name for use in messages. */
    @Override
    public String toString() {
        return TopicName.quoted(topic) + " partition " + partition;
    }
}
