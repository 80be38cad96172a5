package dev.balsa.broker.api.group;

import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.proto.v1.ListGroupsRequest;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the consumer groups of a listing by name and topic.
 *
 * @param namePart in lower case
 * @param topic empty for any
 * @param topicId null if there is no such topic
 */
record GroupFilter(String namePart, String topic, @Nullable UUID topicId) {
    static GroupFilter of(ListGroupsRequest query, TopicCatalog catalog) {
        TopicCatalog.Topic topic = catalog.byName(query.getTopic());
        return new GroupFilter(
                query.getNameContains().toLowerCase(Locale.ROOT), query.getTopic(), topic == null ? null : topic.id());
    }

    private boolean matchesName(String name) {
        return name.toLowerCase(Locale.ROOT).contains(namePart);
    }

    /** Reads as much of a group as {@link #matches} needs. Returns null if its name rules it out. */
    @Nullable
    Group read(CachedTable<Group> groups, String name) {
        if (!matchesName(name)) {
            return null;
        }
        return topic.isEmpty() ? groups.getSummary(name) : groups.get(name);
    }

    boolean matches(Group group) {
        return !group.isShare()
                && matchesName(group.name())
                && (topic.isEmpty()
                        || partitions(group).findAny().isPresent()
                        || group.members().values().stream()
                                .anyMatch(member ->
                                        member.profile().subscription().topics().contains(topic)));
    }

    /** Returns the selected partitions that the group has committed or is assigned. */
    Stream<PartitionKey> partitions(Group group) {
        Stream<PartitionKey> assigned =
                group.members().values().stream().flatMap(member -> member.assigned().keySet().stream());
        return Stream.concat(group.offsets().keySet().stream(), assigned)
                .filter(key -> topic.isEmpty() || key.topicId().equals(topicId))
                .distinct();
    }
}
