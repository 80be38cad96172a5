package dev.balsa.client.queue;

import dev.balsa.client.Headers;
import dev.balsa.client.TimestampType;
import dev.balsa.client.consumer.ConsumerRecord;
import java.time.Duration;
import java.util.Optional;

/**
 * A record that is locked for this consumer.
 *
 * @param deliveryCount 1 for the first delivery
 * @param receipt names this delivery; any consumer of the group can acknowledge it, also after a failover
 * @param lockDuration how long the lock lasts, from shortly before the record was received
 */
public record Delivery(
        ConsumerRecord<byte[], byte[]> record, int deliveryCount, String receipt, Duration lockDuration) {
    static Delivery of(String topic, dev.balsa.proto.v1.Delivery message, int lockMs) {
        var record = message.getRecord();
        byte[] key = record.getHasKey() ? record.getKey().toByteArray() : null;
        byte[] value = record.getNullValue() ? null : record.getValue().toByteArray();
        Headers headers = new Headers();
        for (var header : record.getHeadersList()) {
            headers.add(
                    header.getKey(),
                    header.getNullValue() ? null : header.getValue().toByteArray());
        }
        TimestampType timestampType = switch (record.getTimestampType()) {
            case TIMESTAMP_TYPE_LOG_APPEND_TIME -> TimestampType.LOG_APPEND_TIME;
            default -> TimestampType.CREATE_TIME;
        };
        return new Delivery(
                new ConsumerRecord<>(
                        topic,
                        message.getPartition(),
                        record.getOffset(),
                        record.getTimestampMs(),
                        timestampType,
                        key == null ? ConsumerRecord.NULL_SIZE : key.length,
                        value == null ? ConsumerRecord.NULL_SIZE : value.length,
                        key,
                        value,
                        headers,
                        Optional.empty()),
                message.getDeliveryCount(),
                message.getReceipt(),
                Duration.ofMillis(lockMs));
    }

    @Override
    public String toString() {
        return "delivery " + deliveryCount + " of " + record.topic() + "-" + record.partition() + "@" + record.offset();
    }
}
