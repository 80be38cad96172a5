package dev.balsa.broker.coordinator.group.assign;

import dev.balsa.broker.coordinator.group.assign.AssignmentInput.Subscriber;
import dev.balsa.broker.coordinator.group.assign.AssignmentInput.Topic;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Keeps current assignments, gives unowned partitions to the least loaded subscriber, then moves partitions one at a
 * time while that improves the balance. Terminates because each move lowers the sum of squared loads. With identical
 * subscriptions, final loads differ by at most one and only surplus partitions move.
 */
final class StickyStrategy {
    /** A member's partition count. The index breaks ties deterministically. */
    private record Load(int partitions, int memberIndex) {}

    private static final Comparator<Load> LIGHTEST_FIRST =
            Comparator.comparingInt(Load::partitions).thenComparingInt(Load::memberIndex);

    private final AssignmentInput input;
    private final List<SortedSet<PartitionKey>> assigned;
    /** For lookups only, since its iteration order is unspecified. */
    private final Map<PartitionKey, Integer> owners = new HashMap<>();

    private final Map<UUID, Integer> partitionCounts = new TreeMap<>();
    private final TreeSet<Load> loads = new TreeSet<>(LIGHTEST_FIRST);

    StickyStrategy(AssignmentInput input) {
        this.input = input;
        this.assigned = SimpleStrategies.emptyAssignment(input);
        input.topics().forEach(topic -> partitionCounts.put(topic.id(), topic.partitions()));
    }

    List<SortedSet<PartitionKey>> assign() {
        retainCurrent();
        for (int memberIndex = 0; memberIndex < assigned.size(); memberIndex++) {
            loads.add(load(memberIndex));
        }
        assignUnowned();
        while (balance()) {
            // Until a whole pass moves nothing.
        }
        return assigned;
    }

    private void retainCurrent() {
        for (int memberIndex = 0; memberIndex < input.members().size(); memberIndex++) {
            Subscriber subscriber = input.members().get(memberIndex);
            for (PartitionKey partition : subscriber.current()) {
                int count = partitionCounts.getOrDefault(partition.topicId(), 0);
                if (partition.partition() < count
                        && subscriber.topics().contains(partition.topicId())
                        && owners.putIfAbsent(partition, memberIndex) == null) {
                    assigned.get(memberIndex).add(partition);
                }
            }
        }
    }

    private void assignUnowned() {
        Map<UUID, Integer> subscribers = new HashMap<>();
        input.members().forEach(member -> member.topics().forEach(topic -> subscribers.merge(topic, 1, Integer::sum)));
        List<Topic> fewestSubscribersFirst = new ArrayList<>(input.topics());
        fewestSubscribersFirst.sort(Comparator.comparingInt(topic -> subscribers.getOrDefault(topic.id(), 0)));
        for (Topic topic : fewestSubscribersFirst) {
            for (int partition = 0; partition < topic.partitions(); partition++) {
                PartitionKey key = new PartitionKey(topic.id(), partition);
                if (!owners.containsKey(key)) {
                    int memberIndex = leastLoadedSubscriber(topic.id());
                    loads.remove(load(memberIndex));
                    assigned.get(memberIndex).add(key);
                    owners.put(key, memberIndex);
                    loads.add(load(memberIndex));
                }
            }
        }
    }

    private boolean balance() {
        boolean moved = false;
        for (Topic topic : input.topics()) {
            for (int partition = topic.partitions() - 1; partition >= 0; partition--) {
                PartitionKey key = new PartitionKey(topic.id(), partition);
                int from = owners.getOrDefault(key, -1);
                int to = leastLoadedSubscriber(topic.id());
                if (from >= 0
                        && assigned.get(to).size() + 1 < assigned.get(from).size()) {
                    move(key, from, to);
                    moved = true;
                }
            }
        }
        return moved;
    }

    private void move(PartitionKey key, int from, int to) {
        loads.remove(load(from));
        loads.remove(load(to));
        assigned.get(from).remove(key);
        assigned.get(to).add(key);
        owners.put(key, to);
        loads.add(load(from));
        loads.add(load(to));
    }

    private int leastLoadedSubscriber(UUID topic) {
        for (Load load : loads) {
            if (input.members().get(load.memberIndex()).topics().contains(topic)) {
                return load.memberIndex();
            }
        }
        throw new IllegalArgumentException("cannot assign a topic without subscribers");
    }

    private Load load(int memberIndex) {
        return new Load(assigned.get(memberIndex).size(), memberIndex);
    }
}
