package dev.balsa.broker.metadata;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.proto.internal.v1.TopicCreated;
import dev.balsa.proto.v1.MirrorLink;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of one topic.
 *
 * @param id distinguishes topics that reuse a name
 * @param originId the id with which the topic was first created, before any restore or mirror copied it
 * @param configs explicitly set options
 * @param partitions indexed by partition number
 * @param mirror null unless the topic is or was a mirror
 */
public record TopicImage(
        String name,
        UUID id,
        UUID originId,
        int replicationFactor,
        SortedMap<String, String> configs,
        List<PartitionImage> partitions,
        @Nullable MirrorLink mirror) {
    public TopicImage {
        configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
        partitions = List.copyOf(partitions);
        if (TopicName.isInternal(name)) {
            // Internal topics grow with the cluster, so the value they were created with goes out of date.
            replicationFactor = partitions.stream()
                    .mapToInt(partition -> partition.replicas().size())
                    .min()
                    .orElse(replicationFactor);
        }
    }

    TopicImage withPartition(PartitionImage added) {
        if (added.partition() != partitions.size()) {
            throw new IllegalStateException("partition " + added.partition() + " of topic " + name + " follows "
                    + partitions.size() + " partitions");
        }
        List<PartitionImage> updated = new ArrayList<>(partitions);
        updated.add(added);
        return new TopicImage(name, id, originId, replicationFactor, configs, updated, mirror);
    }

    /** Whether the topic is a read-only copy of another cluster's topic. False after its promotion. */
    public boolean isMirror() {
        return mirror != null && mirror.getPromotedAtMs() == 0;
    }

    TopicImage withMirror(MirrorLink link) {
        UUID origin = link.getOriginId().isEmpty() ? originId : UUID.fromString(link.getOriginId());
        return new TopicImage(name, id, origin, replicationFactor, configs, partitions, link);
    }

    public boolean isTiered() {
        return Boolean.parseBoolean(configs.get(TopicOption.REMOTE_STORAGE_ENABLE.key()));
    }

    public TopicImage withConfigs(SortedMap<String, String> newConfigs) {
        return new TopicImage(name, id, originId, replicationFactor, newConfigs, partitions, mirror);
    }

    TopicImage withReplicationFactor(int factor) {
        return new TopicImage(name, id, originId, factor, configs, partitions, mirror);
    }

    TopicImage withChanged(PartitionImage changed) {
        List<PartitionImage> updated = new ArrayList<>(partitions);
        updated.set(changed.partition(), changed);
        return new TopicImage(name, id, originId, replicationFactor, configs, updated, mirror);
    }

    public static TopicImage of(TopicCreated message, List<PartitionImage> partitions) {
        return new TopicImage(
                message.getName(),
                Ids.uuid(message.getTopicId()),
                Ids.uuid(message.hasOriginId() ? message.getOriginId() : message.getTopicId()),
                message.getReplicationFactor(),
                new TreeMap<>(message.getConfigsMap()),
                partitions,
                message.hasMirror() ? message.getMirror() : null);
    }
}
