package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The assigned partitions. Work per poll and per fetch visits only the {@link #active} ones. */
final class Assignment {
    private final Map<TopicPartition, AssignedPartition> partitions = new LinkedHashMap<>();
    private final Set<AssignedPartition> active = new LinkedHashSet<>();
    private final Map<String, Integer> partitionsPerTopic = new LinkedHashMap<>();
    private final FormerPositions former = new FormerPositions();
    private long changes;

    void add(AssignedPartition partition) {
        partitions.put(partition.partition(), partition);
        partitionsPerTopic.merge(partition.partition().topic(), 1, Integer::sum);
        partition.onActivity(() -> activate(partition));
        activate(partition);
        changes++;
    }

    /** Removes a partition; responses to its in-flight requests are ignored. */
    @Nullable
    AssignedPartition remove(TopicPartition partition) {
        AssignedPartition removed = partitions.remove(partition);
        if (removed != null) {
            former.remember(removed);
            removed.seek(0);
            removed.onActivity(() -> {});
            active.remove(removed);
            partitionsPerTopic.computeIfPresent(partition.topic(), (topic, count) -> count == 1 ? null : count - 1);
            changes++;
        }
        return removed;
    }

    FormerPositions former() {
        return former;
    }

    void moveToEnd(AssignedPartition partition) {
        active.remove(partition);
        active.add(partition);
    }

    void activate(AssignedPartition partition) {
        active.add(partition);
    }

    void deactivateIdle() {
        active.removeIf(AssignedPartition::isIdle);
    }

    /** Returns a snapshot, in fetch order, that includes all partitions that are not idle. */
    List<AssignedPartition> active() {
        return new ArrayList<>(active);
    }

    /** Counts additions and removals. */
    long changes() {
        return changes;
    }

    Collection<AssignedPartition> all() {
        return partitions.values();
    }

    Set<TopicPartition> keys() {
        return partitions.keySet();
    }

    Set<String> topics() {
        return partitionsPerTopic.keySet();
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
        for (AssignedPartition partition : active) {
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
