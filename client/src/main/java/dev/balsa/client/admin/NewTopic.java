package dev.balsa.client.admin;

import java.util.List;
import java.util.Map;

/**
 * A topic to be created.
 *
 * @param partitions 0 for the cluster's default
 * @param replicationFactor 0 for the cluster's default
 * @param assignments the broker ids of each partition, the preferred leader first, in which case both numbers must be
 *     0; empty to let the controller choose
 */
public record NewTopic(
        String name,
        int partitions,
        int replicationFactor,
        Map<String, String> configs,
        List<List<Integer>> assignments) {
    public NewTopic {
        configs = Map.copyOf(configs);
        assignments = assignments.stream().map(List::copyOf).toList();
    }

    public NewTopic(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        this(name, partitions, replicationFactor, configs, List.of());
    }

    public NewTopic(String name, int partitions, int replicationFactor) {
        this(name, partitions, replicationFactor, Map.of());
    }
}
