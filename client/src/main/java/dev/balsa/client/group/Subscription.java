package dev.balsa.client.group;

import dev.balsa.proto.v1.GroupSubscription;
import java.util.Set;
import java.util.TreeSet;

/**
 * A member's subscription.
 *
 * @param topicPattern an RE2 expression matched against full names; empty for none
 */
public record Subscription(Set<String> topics, String topicPattern) {
    public Subscription {
        topics = Set.copyOf(topics);
    }

    GroupSubscription toProto() {
        return GroupSubscription.newBuilder()
                .addAllTopics(new TreeSet<>(topics))
                .setTopicPattern(topicPattern)
                .build();
    }
}
