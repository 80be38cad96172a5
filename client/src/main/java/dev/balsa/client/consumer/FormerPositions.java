package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Remembers where the consumer left partitions, because the offsets that an application commits name no topic id. */
final class FormerPositions {
    private static final int MAX_PARTITIONS = 10_000;

    private record Position(String topicId, long offset) {}

    private final Map<TopicPartition, Position> positions = new LinkedHashMap<>();

    void remember(AssignedPartition partition) {
        if (partition.isTopicConfirmed() && partition.position() > 0) {
            positions.put(partition.partition(), new Position(partition.topicId(), partition.position()));
            if (positions.size() > MAX_PARTITIONS) {
                positions.remove(positions.keySet().iterator().next());
            }
        }
    }

    /** Returns an error if the consumer has reached this offset only in a deleted topic of the same name. */
    @Nullable
    CommitFailedException check(AssignedPartition partition, long offset) {
        Position former = positions.get(partition.partition());
        boolean isStale = former != null
                && !partition.topicId().isEmpty()
                && !former.topicId().equals(partition.topicId())
                && offset > Math.max(0, partition.position())
                && offset <= former.offset();
        return isStale
                ? new CommitFailedException(
                        "UNKNOWN_TOPIC",
                        "the topic of " + partition.partition() + " was deleted and created again, and offset " + offset
                                + " would skip its new records; discard the offset, or seek to it first")
                : null;
    }
}
