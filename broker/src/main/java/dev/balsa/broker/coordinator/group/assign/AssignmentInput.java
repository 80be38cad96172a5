package dev.balsa.broker.coordinator.group.assign;

import dev.balsa.broker.coordinator.group.state.PartitionKey;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The input to an {@link Assignor}.
 *
 * @param topics the subscribed topics, ordered by name
 * @param members in a deterministic order that changes minimally as members join and leave
 */
public record AssignmentInput(List<Topic> topics, List<Subscriber> members) {
    public AssignmentInput {
        topics = List.copyOf(topics);
        members = List.copyOf(members);
    }

    /** A topic with at least one subscriber. */
    public record Topic(UUID id, int partitions) {}

    /**
     * A group member.
     *
     * @param topics its subscribed topics
     * @param current its previous target assignment
     */
    public record Subscriber(String memberId, SortedSet<UUID> topics, SortedSet<PartitionKey> current) {
        public Subscriber {
            topics = Collections.unmodifiableSortedSet(new TreeSet<>(topics));
            current = Collections.unmodifiableSortedSet(new TreeSet<>(current));
        }
    }
}
