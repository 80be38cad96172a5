package dev.balsa.client.producer;

/**
 * The acknowledgement of a record.
 *
 * @param offset -1 with acks=0
 * @param timestampMs the record's timestamp in epoch milliseconds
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
        long timestampMs,
        int serializedKeySize,
        int serializedValueSize,
        int leaderEpoch,
        Acks reached,
        boolean duplicate) {}
