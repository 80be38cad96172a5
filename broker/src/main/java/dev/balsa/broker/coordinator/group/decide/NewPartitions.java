package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsCommitted;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Commits offset 0 for partitions that appear in a group's subscription after the group subscribed. Otherwise a
 * consumer that resets to the latest offset would skip the records written before it received the partition.
 */
final class NewPartitions {
    private static final CommittedOffset START = new CommittedOffset(0, CommittedOffset.NO_EPOCH, "", 0, 0, 0);

    private NewPartitions() {}

    /**
     * @param before the group as of its last assignment. Its subscription is used, because a topic that the group has
     *     only just subscribed to is not new.
     * @param now the group that is about to be rebalanced
     */
    static List<GroupRecord> startOffsets(Group before, Group now, PendingOffsets pending, TopicCatalog catalog) {
        SortedMap<PartitionKey, CommittedOffset> offsets = new TreeMap<>();
        followedTopics(before, catalog).forEach((topicId, partitions) -> {
            for (int partition = before.topics().getOrDefault(topicId, 0); partition < partitions; partition++) {
                PartitionKey key = new PartitionKey(topicId, partition);
                if (!now.offsets().containsKey(key)
                        && pending.of(now.name(), key).isEmpty()) {
                    offsets.put(key, START);
                }
            }
        });
        return offsets.isEmpty() ? List.of() : List.of(new OffsetsCommitted(now.name(), offsets));
    }

    /** An empty group follows the topics of its last assignment, unless it has no offsets to resume from. */
    private static SortedMap<UUID, Integer> followedTopics(Group group, TopicCatalog catalog) {
        if (!group.members().isEmpty()) {
            return new Subscriptions(catalog).subscribedTopics(group);
        }
        Set<UUID> committed =
                group.offsets().keySet().stream().map(PartitionKey::topicId).collect(Collectors.toSet());
        SortedMap<UUID, Integer> topics = new Subscriptions(catalog).lastAssignedTopics(group);
        topics.keySet().retainAll(committed);
        return topics;
    }
}
