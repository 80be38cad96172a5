package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The assigned partitions, in fetch order. */
final class Assignment {
    private final Map<TopicPartition, AssignedPartition> partitions = new LinkedHashMap<>();
    private final Set<String> topics = new LinkedHashSet<>();

    void add(AssignedPartition partition) {
        partitions.put(partition.partition(), partition);
        topics.add(partition.partition().topic());
    }

    /** Removes a partition; responses to its in-flight requests are ignored. */
    @Nullable
    AssignedPartition remove(TopicPartition partition) {
        AssignedPartition removed = partitions.remove(partition);
        if (removed != null) {
            removed.seek(0);
            topics.clear();
            partitions.keySet().forEach(left -> topics.add(left.topic()));
        }
        return removed;
    }

    void moveToEnd(AssignedPartition partition) {
        if (partitions.remove(partition.partition(), partition)) {
            partitions.put(partition.partition(), partition);
        }
    }

    Collection<AssignedPartition> all() {
        return partitions.values();
    }

    Set<TopicPartition> keys() {
        return partitions.keySet();
    }

    Set<String> topics() {
        return topics;
    }

    @Nullable
    AssignedPartition find(TopicPartition partition) {
        return partitions.get(partition);
    }

    /** @throws IllegalStateException if it is not assigned */
    AssignedPartition get(TopicPartition partition) {
        AssignedPartition assigned = partitions.get(partition);
        if (assigned == null) {
            throw new IllegalStateException(partition + " is not assigned");
        }
        return assigned;
    }

    boolean isEmpty() {
        return partitions.isEmpty();
    }

    /** Returns the offsets to commit: poll has returned all records before them. */
    static Map<TopicPartition, OffsetAndMetadata> consumed(Collection<AssignedPartition> of) {
        Map<TopicPartition, OffsetAndMetadata> consumed = new LinkedHashMap<>();
        for (AssignedPartition partition : of) {
            if (partition.position() != AssignedPartition.NO_POSITION) {
                int epoch = partition.readEpoch();
                consumed.put(
                        partition.partition(),
                        new OffsetAndMetadata(
                                partition.position(), epoch < 0 ? Optional.empty() : Optional.of(epoch), ""));
            }
        }
        return consumed;
    }

    /**
     * Throws the error of a readable partition, if there is one.
     *
     * @param onlyUnreported skip errors that were thrown before, so that other partitions can make progress
     */
    void throwFailure(boolean onlyUnreported) {
        for (AssignedPartition partition : partitions.values()) {
            BalsaException failure = partition.failure();
            if (failure != null && partition.isReadable() && (!onlyUnreported || partition.hasUnreportedFailure())) {
                partition.markFailureReported();
                throw failure instanceof NoOffsetForPartitionException ? noOffsets() : failure;
            }
        }
    }

    private NoOffsetForPartitionException noOffsets() {
        return new NoOffsetForPartitionException(partitions.values().stream()
                .filter(partition -> partition.failure() instanceof NoOffsetForPartitionException)
                .map(AssignedPartition::partition)
                .toList());
    }
}
