package dev.balsa.broker.coordinator.group.state;

import java.util.UUID;

/** Identifies a partition by topic id, which distinguishes a recreated topic from its predecessor. */
public record PartitionKey(UUID topicId, int partition) implements Comparable<PartitionKey> {
    @Override
    public int compareTo(PartitionKey other) {
        int byTopic = topicId.compareTo(other.topicId);
        return byTopic == 0 ? Integer.compare(partition, other.partition) : byTopic;
    }
}
