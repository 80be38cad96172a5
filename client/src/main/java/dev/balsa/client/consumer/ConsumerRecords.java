package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The records returned by one {@code poll}, in order within each partition.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public final class ConsumerRecords<K, V> implements Iterable<ConsumerRecord<K, V>> {
    private final Map<TopicPartition, List<ConsumerRecord<K, V>>> records;
    private final Map<TopicPartition, OffsetAndMetadata> nextOffsets;

    /** Creates a result without {@link #nextOffsets}. */
    public ConsumerRecords(Map<TopicPartition, List<ConsumerRecord<K, V>>> records) {
        this(records, Map.of());
    }

    public ConsumerRecords(
            Map<TopicPartition, List<ConsumerRecord<K, V>>> records,
            Map<TopicPartition, OffsetAndMetadata> nextOffsets) {
        this.records = Collections.unmodifiableMap(new LinkedHashMap<>(records));
        this.nextOffsets = Map.copyOf(nextOffsets);
    }

    /** Returns a result without records. */
    public static <K, V> ConsumerRecords<K, V> empty() {
        return new ConsumerRecords<>(Map.of());
    }

    /**
     * Returns the offsets to commit once these records are processed (KIP-1094). With {@code read_committed} they also
     * pass aborted records, so an empty result may have offsets.
     */
    public Map<TopicPartition, OffsetAndMetadata> nextOffsets() {
        return nextOffsets;
    }

    /** Returns the partitions that have records in this result. */
    public Set<TopicPartition> partitions() {
        return records.keySet();
    }

    /** Returns a partition's records in offset order, as an unmodifiable list; empty if it has none. */
    public List<ConsumerRecord<K, V>> records(TopicPartition partition) {
        return Collections.unmodifiableList(records.getOrDefault(partition, List.of()));
    }

    /** Returns the records of all partitions of a topic. */
    public Iterable<ConsumerRecord<K, V>> records(String topic) {
        Arguments.require(topic, "the topic");
        return records.entrySet().stream()
                .filter(entry -> entry.getKey().topic().equals(topic))
                .flatMap(entry -> entry.getValue().stream())
                .toList();
    }

    /** Returns the number of records of all partitions. */
    public int count() {
        return records.values().stream().mapToInt(List::size).sum();
    }

    /** Returns whether there are no records. */
    public boolean isEmpty() {
        return records.isEmpty();
    }

    @Override
    public Iterator<ConsumerRecord<K, V>> iterator() {
        return records.values().stream().flatMap(List::stream).iterator();
    }
}
