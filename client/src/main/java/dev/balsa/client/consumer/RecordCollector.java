package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.CorruptRecordException;
import dev.balsa.client.Headers;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.consumer.RecordDeserializationException.DeserializationExceptionOrigin;
import dev.balsa.client.serialization.Deserializer;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deserializes records from fetched batches and advances the positions. */
final class RecordCollector<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(RecordCollector.class);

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
        Deserializer<? extends K> keys = keyDeserializer != null
                ? keyDeserializer
                : (Deserializer<? extends K>) configured(values, ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, true);
        try {
            return new RecordCollector<>(
                    keys,
                    valueDeserializer != null
                            ? valueDeserializer
                            : (Deserializer<? extends V>)
                                    configured(values, ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, false),
                    values.intValue(ConsumerConfig.MAX_POLL_RECORDS_CONFIG));
        } catch (RuntimeException e) {
            close(keys);
            throw e;
        }
    }

    private static Deserializer<?> configured(OptionValues values, String option, boolean isKey) {
        Deserializer<?> deserializer = values.instance(option, Deserializer.class)
                .orElseThrow(
                        () -> new ConfigException("option " + option + " is missing, and no deserializer was given"));
        deserializer.configure(values.originals(), isKey);
        return deserializer;
    }

    /** Closes the deserializers. */
    void close() {
        close(keyDeserializer);
        close(valueDeserializer);
    }

    private static void close(Deserializer<?> deserializer) {
        try {
            deserializer.close();
        } catch (RuntimeException e) {
            LOG.warn("Failed to close {}", deserializer.getClass().getName(), e);
        }
    }

    /**
     * Collects up to {@code max.poll.records} records, partition by partition. A partition whose position only passed
     * aborted records has an empty list.
     *
     * @throws BalsaException if a partition is unreadable and no records were collected before it
     */
    Map<TopicPartition, List<ConsumerRecord<K, V>>> collect(Collection<AssignedPartition> partitions) {
        Map<TopicPartition, List<ConsumerRecord<K, V>>> collected = new LinkedHashMap<>();
        int remaining = maxRecords;
        for (AssignedPartition partition : partitions) {
            if (!partition.isReadable() || remaining == 0) {
                continue;
            }
            List<ConsumerRecord<K, V>> records = new ArrayList<>();
            long before = partition.position();
            try {
                drain(partition, remaining, records);
            } catch (Throwable e) {
                if (records.isEmpty() && collected.isEmpty()) {
                    throw e;
                }
                // Positions have moved past the records collected so far, so they must be returned even after an
                // Error in a deserializer. A later poll meets the same record and reports it.
            }
            if (partition.position() != before) {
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
                    // The buffer is drained; skip any aborted records that follow it.
                    partition.advance(partition.nextFetchOffset());
                    return;
                }
                records.add(convert(partition.partition(), record, cursor));
                cursor.consume();
                partition.onRecordReturned(record.offset() + 1, cursor.leaderEpoch());
            }
        } catch (InvalidBatchException e) {
            throw new CorruptRecordException(partition.partition(), partition.position(), e);
        }
    }

    private ConsumerRecord<K, V> convert(TopicPartition partition, BatchRecord record, BatchCursor cursor) {
        Headers headers = headers(record.headers());
        DeserializationExceptionOrigin part = DeserializationExceptionOrigin.KEY;
        try {
            K key = deserialize(keyDeserializer, partition.topic(), headers, record.key());
            part = DeserializationExceptionOrigin.VALUE;
            V value = deserialize(valueDeserializer, partition.topic(), headers, record.value());
            return toRecord(partition, record, cursor, key, value, headers);
        } catch (RuntimeException e) {
            throw new RecordDeserializationException(
                    part,
                    toRecord(partition, record, cursor, detach(record.key()), detach(record.value()), headers),
                    e);
        }
    }

    private static <A, B> ConsumerRecord<A, B> toRecord(
            TopicPartition partition,
            BatchRecord record,
            BatchCursor cursor,
            @Nullable A key,
            @Nullable B value,
            Headers headers) {
        return new ConsumerRecord<>(
                partition.topic(),
                partition.partition(),
                record.offset(),
                record.timestampMs(),
                cursor.timestampType(),
                size(record.key()),
                size(record.value()),
                key,
                value,
                headers,
                cursor.leaderEpoch() < 0 ? Optional.empty() : Optional.of(cursor.leaderEpoch()));
    }

    private static int size(@Nullable ByteBuffer bytes) {
        return bytes == null ? ConsumerRecord.NULL_SIZE : bytes.remaining();
    }

    /** Copies the bytes out of the fetch buffer, which is reused. */
    private static @Nullable ByteBuffer detach(@Nullable ByteBuffer bytes) {
        return bytes == null ? null : ByteBuffer.wrap(copy(bytes));
    }

    private static <T> @Nullable T deserialize(
            Deserializer<? extends T> deserializer, String topic, Headers headers, @Nullable ByteBuffer bytes) {
        return bytes == null ? null : deserializer.deserialize(topic, headers, copy(bytes));
    }

    private static byte[] copy(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(bytes.position(), copy);
        return copy;
    }

    private static Headers headers(List<BatchRecord.Header> headers) {
        Headers copies = new Headers();
        for (BatchRecord.Header header : headers) {
            ByteBuffer value = header.value();
            copies.add(header.key(), value == null ? null : copy(value));
        }
        return copies;
    }
}
