package dev.balsa.broker.coordinator.group.state;

import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A member's subscription: the union of a topic list and a pattern.
 *
 * @param topics sorted, distinct names, which need not exist
 * @param pattern an RE2 expression that must match the whole name, or empty
 * @param viewer limits the pattern to the topics that it may describe; null for no limit
 */
public record Subscription(
        List<String> topics, String pattern, @Nullable Viewer viewer) {
    public static final Subscription NONE = new Subscription(List.of(), "");

    public Subscription {
        topics = List.copyOf(new TreeSet<>(topics));
    }

    public Subscription(List<String> topics, String pattern) {
        this(topics, pattern, null);
    }

    /** The principal that subscribed, and its IP address. */
    public record Viewer(String principal, String host) {}

    public Subscription seenBy(Viewer subscriber) {
        return new Subscription(topics, pattern, subscriber);
    }

    public static Subscription ofTopics(Collection<String> topics) {
        return new Subscription(List.copyOf(topics), "");
    }
}
