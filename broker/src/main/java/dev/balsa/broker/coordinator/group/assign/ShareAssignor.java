package dev.balsa.broker.coordinator.group.assign;

import dev.balsa.broker.coordinator.group.state.PartitionKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Assigns the partitions of a share group, topic by topic. Every partition gets a subscriber and every subscriber a
 * partition, evenly and with as few pairs as possible. Existing pairs are kept where the balance allows.
 */
public final class ShareAssignor {
    private static final int NONE = -1;

    private ShareAssignor() {}

    /** Returns one set per member, in input order. */
    public static List<SortedSet<PartitionKey>> assign(AssignmentInput input) {
        List<SortedSet<PartitionKey>> targets = new ArrayList<>();
        Map<UUID, List<Subscriber>> byTopic = new HashMap<>();
        for (AssignmentInput.Subscriber member : input.members()) {
            var subscriber = new Subscriber(member.current(), new TreeSet<>());
            targets.add(subscriber.target());
            member.topics()
                    .forEach(id ->
                            byTopic.computeIfAbsent(id, _ -> new ArrayList<>()).add(subscriber));
        }
        input.topics().forEach(topic -> assign(topic, Objects.requireNonNull(byTopic.get(topic.id()))));
        return targets;
    }

    private static void assign(AssignmentInput.Topic topic, List<Subscriber> subscribers) {
        // The more numerous side is spread over the other.
        boolean spreadsMembers = subscribers.size() > topic.partitions();
        int[] bins = new int[Math.max(subscribers.size(), topic.partitions())];
        Arrays.fill(bins, NONE);
        var first = new PartitionKey(topic.id(), 0);
        var end = new PartitionKey(topic.id(), topic.partitions());
        for (int member = 0; member < subscribers.size(); member++) {
            for (PartitionKey key : subscribers.get(member).current().subSet(first, end)) {
                bins[spreadsMembers ? member : key.partition()] = spreadsMembers ? key.partition() : member;
            }
        }
        balance(bins, Math.min(subscribers.size(), topic.partitions()));
        for (int item = 0; item < bins.length; item++) {
            subscribers
                    .get(spreadsMembers ? item : bins[item])
                    .target()
                    .add(new PartitionKey(topic.id(), spreadsMembers ? bins[item] : item));
        }
    }

    /** @param bins the bin of each item, or {@link #NONE}; changed so that the sizes differ by at most one */
    private static void balance(int[] bins, int binCount) {
        int[] sizes = new int[binCount];
        int quota = bins.length / binCount;
        int spare = bins.length % binCount;
        for (int item = 0; item < bins.length; item++) {
            int bin = bins[item];
            if (bin == NONE || sizes[bin] > quota || (sizes[bin] == quota && spare == 0)) {
                bins[item] = NONE;
            } else if (++sizes[bin] > quota) {
                spare--;
            }
        }
        // The first pass over the bins fills them to the quota, and the second adds the remainder.
        int step = 0;
        for (int item = 0; item < bins.length; item++) {
            if (bins[item] == NONE) {
                while (sizes[step % binCount] >= quota + step / binCount) {
                    step++;
                }
                bins[item] = step % binCount;
                sizes[bins[item]]++;
            }
        }
    }

    private record Subscriber(SortedSet<PartitionKey> current, SortedSet<PartitionKey> target) {}
}
