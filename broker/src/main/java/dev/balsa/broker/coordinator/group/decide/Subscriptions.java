package dev.balsa.broker.coordinator.group.decide;

import com.google.re2j.Pattern;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.Subscription;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** Resolves subscriptions against one topic catalog. Their patterns are already validated. */
final class Subscriptions {
    private final TopicCatalog catalog;
    private final Map<Subscription, SortedSet<UUID>> byPattern = new HashMap<>();

    Subscriptions(TopicCatalog catalog) {
        this.catalog = catalog;
    }

    /** Returns the ids of the existing topics that match the subscription. */
    SortedSet<UUID> resolve(Subscription subscription) {
        SortedSet<UUID> topics = new TreeSet<>();
        for (String name : subscription.topics()) {
            TopicCatalog.Topic topic = catalog.byName(name);
            if (topic != null) {
                topics.add(topic.id());
            }
        }
        if (!subscription.pattern().isEmpty()) {
            topics.addAll(byPattern.computeIfAbsent(
                    new Subscription(List.of(), subscription.pattern(), subscription.viewer()), this::matching));
        }
        return topics;
    }

    private SortedSet<UUID> matching(Subscription subscription) {
        Pattern pattern = Pattern.compile(subscription.pattern());
        Subscription.Viewer viewer = subscription.viewer();
        SortedSet<UUID> topics = new TreeSet<>();
        for (TopicCatalog.Topic topic : catalog.all()) {
            if (pattern.matches(topic.name()) && (viewer == null || catalog.isVisible(topic, viewer))) {
                topics.add(topic.id());
            }
        }
        return topics;
    }

    /** Returns the partition count of every topic that a member subscribes to. */
    SortedMap<UUID, Integer> subscribedTopics(Group group) {
        SortedMap<UUID, Integer> covered = new TreeMap<>();
        for (Map.Entry<String, Member> entry : group.members().entrySet()) {
            for (UUID id : resolve(entry.getValue().profile().subscription())) {
                TopicCatalog.Topic topic = catalog.byId(id);
                if (topic != null) {
                    covered.put(id, topic.partitions());
                }
            }
        }
        return covered;
    }

    /** Returns the current partition count of every topic of the group's last assignment that still exists. */
    SortedMap<UUID, Integer> lastAssignedTopics(Group group) {
        SortedMap<UUID, Integer> topics = new TreeMap<>();
        for (UUID id : group.topics().keySet()) {
            TopicCatalog.Topic topic = catalog.byId(id);
            if (topic != null) {
                topics.put(id, topic.partitions());
            }
        }
        return topics;
    }
}
