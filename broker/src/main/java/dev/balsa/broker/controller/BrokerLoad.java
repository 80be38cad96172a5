package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntFunction;

/** The partitions that each broker holds, or is the preferred leader of: by topic and in total. Not thread-safe. */
final class BrokerLoad {

    /** Moves one unit of load between brokers. */
    interface Mover {

        /** Updates the load and returns true, unless the partition cannot move that way. */
        boolean tryMove(PartitionAssignment partition, int from, int to);
    }

    private record TopicOnBroker(UUID topicId, int brokerId) {}

    private final Map<Integer, Map<RaftGroupId, PartitionAssignment>> byBroker = new HashMap<>();
    private final Map<TopicOnBroker, Map<RaftGroupId, PartitionAssignment>> byTopic = new HashMap<>();

    void add(int brokerId, PartitionAssignment partition) {
        RaftGroupId group = partition.partition().group();
        byBroker.computeIfAbsent(brokerId, _ -> new TreeMap<>()).put(group, partition);
        byTopic.computeIfAbsent(new TopicOnBroker(partition.topicId(), brokerId), _ -> new TreeMap<>())
                .put(group, partition);
    }

    void remove(int brokerId, PartitionAssignment partition) {
        of(brokerId).remove(partition.partition().group());
        of(brokerId, partition.topicId()).remove(partition.partition().group());
    }

    /** Orders brokers by their load of this topic, then by their total load. */
    Comparator<Integer> lightestFirst(UUID topicId) {
        return Comparator.<Integer>comparingInt(id -> of(id, topicId).size()).thenComparing(lightestFirst());
    }

    private Comparator<Integer> lightestFirst() {
        return Comparator.<Integer>comparingInt(id -> of(id).size()).thenComparingInt(id -> id);
    }

    /**
     * Moves load until no single move makes a topic, or else the total, more even. Every move lowers the sum of the
     * squared loads per topic, or keeps it and lowers that of the totals, so the loop ends and repeating it moves
     * nothing.
     */
    void balance(Collection<TopicImage> topics, List<Integer> brokers, Mover mover) {
        boolean moved = true;
        while (moved) {
            moved = false;
            for (TopicImage topic : topics) {
                moved |= topic.partitions().size() > 1
                        && level(brokers, lightestFirst(topic.id()), id -> of(id, topic.id()), mover);
            }
            moved |= level(
                    brokers,
                    lightestFirst(),
                    this::of,
                    (partition, from, to) -> of(from, partition.topicId()).size()
                                    > of(to, partition.topicId()).size()
                            && mover.tryMove(partition, from, to));
        }
    }

    private static boolean level(
            List<Integer> brokers,
            Comparator<Integer> order,
            IntFunction<Map<RaftGroupId, PartitionAssignment>> load,
            Mover mover) {
        List<Integer> sorted = new ArrayList<>(brokers);
        // Without this, uneven racks would make every step scan the same immovable partitions again.
        Set<List<Integer>> exhausted = new HashSet<>();
        boolean moved = false;
        for (sorted.sort(order); step(sorted, load, mover, exhausted); sorted.sort(order)) {
            moved = true;
        }
        return moved;
    }

    private static boolean step(
            List<Integer> sorted,
            IntFunction<Map<RaftGroupId, PartitionAssignment>> load,
            Mover mover,
            Set<List<Integer>> exhausted) {
        for (int from : sorted.reversed()) {
            for (int to : sorted) {
                if (load.apply(from).size() - load.apply(to).size() < 2) {
                    break;
                }
                if (exhausted.contains(List.of(from, to))) {
                    continue;
                }
                for (PartitionAssignment partition : load.apply(from).values()) {
                    if (mover.tryMove(partition, from, to)) {
                        return true;
                    }
                }
                exhausted.add(List.of(from, to));
            }
        }
        return false;
    }

    private Map<RaftGroupId, PartitionAssignment> of(int brokerId) {
        return byBroker.getOrDefault(brokerId, Collections.emptyMap());
    }

    private Map<RaftGroupId, PartitionAssignment> of(int brokerId, UUID topicId) {
        return byTopic.getOrDefault(new TopicOnBroker(topicId, brokerId), Collections.emptyMap());
    }
}
