package dev.balsa.broker.api.group;

import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.metadata.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group's committed offset for one partition.
 *
 * @param topicId null if the topic does not exist
 * @param committed null if the group has no offset for the partition
 */
public record GroupOffset(
        PartitionId partition,
        @Nullable UUID topicId,
        @Nullable CommittedOffset committed) {
    /** Looks up the offsets, sorted by topic name and partition. Deleted topics are skipped. */
    static List<GroupOffset> of(@Nullable Group group, Set<PartitionKey> keys, TopicCatalog topics) {
        List<GroupOffset> offsets = new ArrayList<>();
        for (PartitionKey key : keys) {
            TopicCatalog.Topic topic = topics.byId(key.topicId());
            if (topic != null) {
                offsets.add(of(group, new PartitionId(topic.name(), key.partition()), topics));
            }
        }
        offsets.sort(Comparator.comparing(
                GroupOffset::partition,
                Comparator.comparing(PartitionId::topic).thenComparingInt(PartitionId::partition)));
        return offsets;
    }

    static GroupOffset of(@Nullable Group group, PartitionId partition, TopicCatalog topics) {
        TopicCatalog.Topic topic = topics.byName(partition.topic());
        if (topic == null) {
            return new GroupOffset(partition, null, null);
        }
        PartitionKey key = new PartitionKey(topic.id(), partition.partition());
        return new GroupOffset(partition, topic.id(), topics.committed(group, key));
    }

    /** Returns a mutable set of the partitions for which the group has offsets. */
    static Set<PartitionKey> committedKeys(Group group) {
        Set<PartitionKey> keys = new TreeSet<>();
        for (Map.Entry<PartitionKey, CommittedOffset> entry : group.offsets().entrySet()) {
            keys.add(entry.getKey());
        }
        return keys;
    }

    PartitionKey key() {
        return new PartitionKey(Objects.requireNonNull(topicId), partition.partition());
    }

    boolean hasPosition() {
        return committed != null && committed.isPosition();
    }

    long offsetOrZero() {
        return committed == null ? 0 : Math.max(0, committed.offset());
    }
}
