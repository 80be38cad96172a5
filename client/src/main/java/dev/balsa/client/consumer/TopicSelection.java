package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.group.MembershipView;
import dev.balsa.client.group.Subscription;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The topics that the application has subscribed to. */
sealed interface TopicSelection permits TopicSelection.Names, TopicSelection.Remote, LocalPattern {
    /** Returns the subscription to send to the coordinator; null while it is not known yet. */
    @Nullable
    Subscription subscription();

    /** Returns whether the partition is selected. The assignment lags behind a change of the subscription. */
    boolean includes(TopicPartition partition, MembershipView view);

    /** Returns the selected topics as far as they are known. */
    Set<String> topics(Assignment assignment);

    /** Returns whether the topic was created after the subscription, unknown to the coordinator. */
    default boolean isNew(String topicId) {
        return false;
    }

    /** Performs due background work. Returns the next wakeup time. */
    default long step(long nowMs) {
        return Long.MAX_VALUE;
    }

    /** Stops the background work. */
    default void cancel() {}

    /** Topics by name. */
    record Names(Subscription subscription) implements TopicSelection {
        @Override
        public boolean includes(TopicPartition partition, MembershipView view) {
            return subscription.topics().contains(partition.topic());
        }

        @Override
        public Set<String> topics(Assignment assignment) {
            return subscription.topics();
        }
    }

    /** A pattern that only the coordinator can evaluate. */
    record Remote(Subscription subscription) implements TopicSelection {
        @Override
        public boolean includes(TopicPartition partition, MembershipView view) {
            return subscription.equals(view.subscription()) && view.assignment().containsKey(partition);
        }

        @Override
        public Set<String> topics(Assignment assignment) {
            return Set.copyOf(assignment.topics());
        }
    }
}
