package dev.balsa.broker.coordinator.group.state;

import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/**
 * A member's subscription: the union of a topic list and a pattern.
 *
 * @param topics sorted, distinct names, which need not exist
 * @param pattern an RE2 expression that must match the whole name, or empty
 */
public record Subscription(List<String> topics, String pattern) {
    public static final Subscription NONE = new Subscription(List.of(), "");

    public Subscription {
        topics = List.copyOf(new TreeSet<>(topics));
    }

    public static Subscription ofTopics(Collection<String> topics) {
        return new Subscription(List.copyOf(topics), "");
    }
}
