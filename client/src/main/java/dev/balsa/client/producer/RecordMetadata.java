package dev.balsa.client.producer;

/**
 * The acknowledgement of a record.
 *
 * @param offset -1 with acks=0 or after a failure
 * @param timestamp the record's timestamp in epoch milliseconds; the leader's time if the topic uses LogAppendTime
 * @param serializedKeySize bytes, -1 without a key
 * @param serializedValueSize bytes, -1 without a value
 * @param leaderEpoch term of the leader that wrote it
 * @param reached the durability at acknowledgement; with acks=1 it may exceed the requested level
 * @param duplicate whether an earlier attempt wrote the record; the offset is the original one
 */
public record RecordMetadata(
        String topic,
        int partition,
        long offset,
        long timestamp,
        int serializedKeySize,
        int serializedValueSize,
        int leaderEpoch,
        Acks reached,
        boolean duplicate) {
    /** The partition of a record that failed before one was chosen. */
    public static final int UNKNOWN_PARTITION = -1;

    static RecordMetadata ofFailure(String topic, int partition) {
        return new RecordMetadata(topic, partition, -1, -1, -1, -1, -1, Acks.NONE, false);
    }

    /** Returns whether the offset is known, which it is not with acks=0 or after a failure. */
    public boolean hasOffset() {
        return offset >= 0;
    }

    /** Returns whether the record has a timestamp. */
    public boolean hasTimestamp() {
        return timestamp >= 0;
    }

    /** Same as {@link #timestamp}. */
    public long timestampMs() {
        return timestamp;
    }

    @Override
    public String toString() {
        return topic + "-" + partition + "@" + offset;
    }
}
