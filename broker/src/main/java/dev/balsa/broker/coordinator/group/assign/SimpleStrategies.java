package dev.balsa.broker.coordinator.group.assign;

import dev.balsa.broker.coordinator.group.assign.AssignmentInput.Subscriber;
import dev.balsa.broker.coordinator.group.assign.AssignmentInput.Topic;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/** The range and round-robin strategies, which ignore the current assignment. */
final class SimpleStrategies {
    private SimpleStrategies() {}

    static List<SortedSet<PartitionKey>> range(AssignmentInput input) {
        List<SortedSet<PartitionKey>> assigned = emptyAssignment(input);
        for (Topic topic : input.topics()) {
            List<Integer> subscribers = subscribers(input, topic.id());
            int quota = topic.partitions() / subscribers.size();
            int remainder = topic.partitions() % subscribers.size();
            int next = 0;
            for (int index = 0; index < subscribers.size(); index++) {
                int end = next + quota + (index < remainder ? 1 : 0);
                for (; next < end; next++) {
                    assigned.get(subscribers.get(index)).add(new PartitionKey(topic.id(), next));
                }
            }
        }
        return assigned;
    }

    static List<SortedSet<PartitionKey>> roundRobin(AssignmentInput input) {
        List<SortedSet<PartitionKey>> assigned = emptyAssignment(input);
        int cursor = 0;
        for (Topic topic : input.topics()) {
            for (int partition = 0; partition < topic.partitions(); partition++) {
                while (!input.members().get(cursor).topics().contains(topic.id())) {
                    cursor = (cursor + 1) % input.members().size();
                }
                assigned.get(cursor).add(new PartitionKey(topic.id(), partition));
                cursor = (cursor + 1) % input.members().size();
            }
        }
        return assigned;
    }

    static List<SortedSet<PartitionKey>> emptyAssignment(AssignmentInput input) {
        List<SortedSet<PartitionKey>> assigned = new ArrayList<>();
        for (Subscriber ignored : input.members()) {
            assigned.add(new TreeSet<>());
        }
        return assigned;
    }

    /** Returns the indexes of the members that subscribe to the topic. */
    static List<Integer> subscribers(AssignmentInput input, UUID topic) {
        List<Integer> subscribers = new ArrayList<>();
        for (int index = 0; index < input.members().size(); index++) {
            if (input.members().get(index).topics().contains(topic)) {
                subscribers.add(index);
            }
        }
        if (subscribers.isEmpty()) {
            throw new IllegalArgumentException("cannot assign a topic without subscribers");
        }
        return subscribers;
    }
}
