package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source.Bounds;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of a command share.
 *
 * @param topics the selected topics that exist on the copy, by name; {@link TopicSync} maintains them
 */
record MirrorContext(
        Tasks tasks,
        Source source,
        CopyCluster copy,
        MirrorSettings settings,
        Consumer<String> log,
        SortedMap<String, TopicState> topics) {
    long nowMs() {
        return tasks.nowMs();
    }

    long intervalMs() {
        return settings.tuning().intervalMs();
    }

    long stallMs() {
        return settings.tuning().stallMs();
    }

    /** Returns how long a reader may take for the next batch of the source. */
    long readTimeoutMs() {
        return source.hasSlowLink() ? FetchSize.SLOW_TIMEOUT_MS : stallMs();
    }

    /** Returns the topics that are not promoted, and that the source still has. */
    List<TopicState> activeTopics() {
        return topics.values().stream().filter(TopicState::isActive).toList();
    }

    Map<String, TopicState> activeTopicsByName() {
        return activeTopics().stream().collect(Collectors.toMap(TopicState::name, topic -> topic));
    }

    /** Returns the matching partitions of the active topics. */
    List<PartitionState> partitions(Predicate<PartitionState> filter) {
        return activeTopics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(filter)
                .toList();
    }

    /** Returns those of all topics, whether active or not. */
    List<PartitionState> allPartitions() {
        return topics.values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    /** Reads the source's offsets, and then confirms that they belong to the mirrored topics. Does not throw. */
    Lookup<PartitionState, Bounds> sourceBounds(Collection<PartitionState> partitions) {
        Lookup<PartitionState, Bounds> result = new Lookup<>();
        try {
            Lookup<TopicPartition, Bounds> bounds = partitions.isEmpty()
                    ? new Lookup<>()
                    : source.bounds(
                            partitions.stream().map(PartitionState::name).toList());
            for (PartitionState partition : partitions) {
                try {
                    result.values().put(partition, bounds.get(partition.name()));
                } catch (MirrorException e) {
                    result.errors().put(partition, e);
                }
            }
        } catch (MirrorException e) {
            partitions.forEach(partition -> result.errors().put(partition, e));
        }
        result.errors().putAll(confirmIdentity(result.values().keySet()));
        result.values().keySet().removeAll(result.errors().keySet());
        return result;
    }

    /**
     * Returns why the source may have lost data, or null. What such a source lacks is not taken for deleted, so call
     * this after reading it. Does not throw.
     */
    @Nullable
    String suspectedLoss() {
        Map<PartitionState, Long> ends = new TreeMap<>();
        allPartitions().stream()
                .filter(partition -> !partition.topic().isPromoted())
                .forEach(partition -> ends.put(partition, partition.endOffset()));
        var bounds = sourceBounds(ends.keySet()).values();
        return ends.entrySet().stream()
                .filter(each -> {
                    Bounds now = bounds.get(each.getKey());
                    return now == null
                            || now.endOffset() < each.getValue()
                            || now.epoch() > each.getKey().verifiedEpoch()
                            || each.getKey().divergence() != null
                            || each.getKey().topic().hasStoredDivergence();
                })
                .findFirst()
                .map(each -> "the source may have lost data in " + each.getKey() + "; see `balsa mirror status`")
                .orElse(null);
    }

    /**
     * Checks that the names still denote the mirrored topics. An id never returns, so whatever was read by name before
     * this call came from them. Does not throw.
     *
     * @return the partitions for which that is not confirmed
     */
    Map<PartitionState, MirrorException> confirmIdentity(Collection<PartitionState> partitions) {
        Map<PartitionState, MirrorException> errors = new TreeMap<>();
        if (partitions.isEmpty()) {
            return errors;
        }
        try {
            var described = source.topics(partitions.stream()
                    .map(each -> each.topic().name())
                    .distinct()
                    .toList());
            String clusterId = source.clusterId();
            for (PartitionState partition : partitions) {
                String name = partition.topic().name();
                String mismatch =
                        partition.topic().mismatch(clusterId, described.values().get(name));
                if (mismatch != null) {
                    errors.put(partition, described.errors().getOrDefault(name, MirrorException.unavailable(mismatch)));
                }
            }
        } catch (MirrorException e) {
            partitions.forEach(partition -> errors.put(partition, e));
        }
        return errors;
    }
}
