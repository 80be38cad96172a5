package dev.balsa.client.admin;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A topic and its partitions.
 *
 * @param topicId distinguishes it from deleted topics of the same name
 * @param configs explicitly set options
 * @param defaultConfigs effective values of all other options
 * @param warnings warnings from topic creation; empty for other calls
 */
public record TopicDescription(
        String name,
        String topicId,
        int replicationFactor,
        SortedMap<String, String> configs,
        SortedMap<String, String> defaultConfigs,
        List<PartitionDescription> partitions,
        List<String> warnings) {
    public TopicDescription {
        configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
        defaultConfigs = Collections.unmodifiableSortedMap(new TreeMap<>(defaultConfigs));
        partitions = List.copyOf(partitions);
        warnings = List.copyOf(warnings);
    }
}
