package dev.balsa.broker.metadata;

import java.util.UUID;

/** A partition with the name and id of its topic. */
public record PartitionAssignment(String topic, UUID topicId, PartitionImage partition) {
    public PartitionId id() {
        return new PartitionId(topic, partition.partition());
    }

    @Override
    public String toString() {
        return topic + "-" + partition.partition() + "(" + partition.group() + ")";
    }
}
