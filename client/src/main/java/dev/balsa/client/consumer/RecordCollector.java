package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.CorruptRecordException;
import dev.balsa.client.Header;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.serialization.Deserializer;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Deserializes records from fetched batches and advances the positions. */
final class RecordCollector<K, V> {
    private final Deserializer<? extends K> keyDeserializer;
    private final Deserializer<? extends V> valueDeserializer;
    private final int maxRecords;

    RecordCollector(
            Deserializer<? extends K> keyDeserializer, Deserializer<? extends V> valueDeserializer, int maxRecords) {
        this.keyDeserializer = keyDeserializer;
        this.valueDeserializer = valueDeserializer;
        this.maxRecords = maxRecords;
    }

    /**
     * Uses the given deserializers, falling back to the configured ones.
     *
     * @throws ConfigException if neither is present
     */
    @SuppressWarnings("unchecked") // A configured class cannot be checked against K and V.
    static <K, V> RecordCollector<K, V> of(
            OptionValues values,
            @Nullable Deserializer<? extends K> keyDeserializer,
            @Nullable Deserializer<? extends V> valueDeserializer) {
        return new RecordCollector<>(
                keyDeserializer != null
                        ? keyDeserializer
                        : (Deserializer<? extends K>) configured(values, ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG),
                valueDeserializer != null
                        ? valueDeserializer
                        : (Deserializer<? extends V>)
                                configured(values, ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG),
                values.intValue(ConsumerConfig.MAX_POLL_RECORDS_CONFIG));
    }

    private static Deserializer<?> configured(OptionValues values, String option) {
        return values.instance(option, Deserializer.class)
                .orElseThrow(
                        () -> new ConfigException("option " + option + " is missing, and no deserializer was given"));
    }

    /**
     * Collects up to {@code max.poll.records} records, partition by partition.
     *
     * @throws BalsaException if a partition is unreadable and no records were collected before it
     */
    Map<TopicPartition, List<ConsumerRecord<K, V>>> collect(Collection<AssignedPartition> partitions) {
        Map<TopicPartition, List<ConsumerRecord<K, V>>> collected = new LinkedHashMap<>();
        int remaining = maxRecords;
        for (AssignedPartition partition : partitions) {
            if (partition.isPaused() || partition.isRevoked() || remaining == 0) {
                continue;
            }
            List<ConsumerRecord<K, V>> records = new ArrayList<>();
            try {
                drain(partition, remaining, records);
            } catch (BalsaException e) {
                if (records.isEmpty() && collected.isEmpty()) {
                    throw e;
                }
                // Return the records collected so far; a later poll reports the error.
            }
            if (!records.isEmpty()) {
                remaining -= records.size();
                collected.put(partition.partition(), records);
            }
        }
        return collected;
    }

    private void drain(AssignedPartition partition, int max, List<ConsumerRecord<K, V>> records) {
        BatchCursor cursor = partition.cursor();
        try {
            while (records.size() < max) {
                BatchRecord record = cursor.peek(partition.position());
                if (record == null) {
                    // The buffer is drained; skip any trailing control batches.
                    partition.advance(partition.nextFetchOffset());
                    return;
                }
                if (record.timestampMs() >= partition.skipBeforeMs()) {
                    partition.stopSkipping();
                    records.add(convert(partition.partition(), record, cursor.leaderEpoch()));
                }
                cursor.consume();
                partition.onRecordReturned(record.offset() + 1, cursor.leaderEpoch());
            }
        } catch (InvalidBatchException e) {
            throw new CorruptRecordException(partition.partition(), partition.position(), e);
        }
    }

    private ConsumerRecord<K, V> convert(TopicPartition partition, BatchRecord record, int leaderEpoch) {
        K key;
        V value;
        try {
            key = deserialize(keyDeserializer, partition.topic(), record.key());
            value = deserialize(valueDeserializer, partition.topic(), record.value());
        } catch (RuntimeException e) {
            throw new RecordDeserializationException(partition, record.offset(), e);
        }
        return new ConsumerRecord<>(
                partition.topic(),
                partition.partition(),
                record.offset(),
                record.timestampMs(),
                key,
                value,
                headers(record.headers()),
                leaderEpoch);
    }

    private static <T> @Nullable T deserialize(
            Deserializer<? extends T> deserializer, String topic, @Nullable ByteBuffer bytes) {
        return bytes == null ? null : deserializer.deserialize(topic, copy(bytes));
    }

    private static byte[] copy(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(bytes.position(), copy);
        return copy;
    }

    private static List<Header> headers(List<BatchRecord.Header> headers) {
        if (headers.isEmpty()) {
            return List.of();
        }
        List<Header> copies = new ArrayList<>(headers.size());
        for (BatchRecord.Header header : headers) {
            ByteBuffer value = header.value();
            copies.add(new Header(header.key(), value == null ? null : copy(value)));
        }
        return List.copyOf(copies);
    }
}
