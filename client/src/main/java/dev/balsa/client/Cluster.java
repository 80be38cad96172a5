package dev.balsa.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A read-only view of a client's cached metadata. It covers only the topics that the client uses. Thread-safe. */
@FunctionalInterface
public interface Cluster {
    /** Returns the partitions in order, or an empty list if the topic is not known. */
    List<PartitionInfo> partitionsForTopic(String topic);

    /** Returns the partitions that have a known leader. */
    default List<PartitionInfo> availablePartitionsForTopic(String topic) {
        return partitionsForTopic(topic).stream()
                .filter(partition -> partition.leader() != null)
                .toList();
    }

    /** Returns the number of partitions, or null if the topic is not known. */
    default @Nullable Integer partitionCountForTopic(String topic) {
        int count = partitionsForTopic(topic).size();
        return count == 0 ? null : count;
    }
}
