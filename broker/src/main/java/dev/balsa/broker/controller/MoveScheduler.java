package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts planned moves a few at a time, and retires the goals that have been reached. Stores no progress, so a new
 * controller simply continues. Not thread-safe.
 */
final class MoveScheduler {

    /** Bounds the extra disk space, and the work that a cancellation discards. */
    static final int MAX_CONCURRENT_MOVES = 32;

    /** Changes of the preferred leader copy nothing, so only the size of a log entry limits them. */
    private static final int MAX_RECORDS = 1_000;

    private record Conditions(long term, ClusterMembership goals, List<Integer> hosts) {}

    /**
     * Set once a rebalance has started its last move. Every created or deleted topic shifts the balance, so a rebalance
     * that went on planning might never end.
     */
    private @Nullable Conditions fullyPlanned;

    void planAgain() {
        fullyPlanned = null;
    }

    List<MetadataRecord> advance(MetadataImage image, LiveBrokers live, ControllerCommand.AdvanceMoves command) {
        if (live.isInGracePeriod()) {
            // Dead brokers still count as alive.
            return List.of();
        }
        List<PartitionAssignment> moving = moving(image).toList();
        int free = MAX_CONCURRENT_MOVES
                - (int) moving.stream()
                        .filter(one -> canProgress(one.partition(), live))
                        .count();
        ClusterMembership goals = image.membership();
        Conditions conditions = new Conditions(command.term(), goals, MovePlanner.hosts(image));
        ClusterMembership unplanned = conditions.equals(fullyPlanned) ? goals.withRebalancing(false) : goals;
        Map<RaftGroupId, List<Integer>> plan =
                free > 0 ? MovePlanner.plan(image, unplanned, live::isAlive, free) : Map.of();
        if (!plan.isEmpty()) {
            return plan.entrySet().stream()
                    .limit(MAX_RECORDS)
                    .map(move -> MetadataRecords.reassignmentStarted(move.getKey(), move.getValue()))
                    .toList();
        }
        boolean areAllAlive = conditions.hosts().stream().allMatch(live::isAlive);
        if (free > 0 && areAllAlive) {
            fullyPlanned = conditions;
        }
        List<MetadataRecord> records = new ArrayList<>();
        for (BrokerRegistration broker : image.brokers().values()) {
            // A divergence would leave health with its broker, whose data directories the operator then deletes.
            if (goals.isDecommissioning(broker.id())
                    && !goals.divergences().blocksRemoval(broker.id())
                    && !live.mayHaveDivergence(broker.id())
                    && !command.metadataMembers().contains(broker.id())
                    && !holdsReplicas(image, broker.id())) {
                goals = goals.withDecommissioned(broker.replicaId());
                records.add(MetadataRecords.brokerUnregistered(broker.id()));
            }
        }
        Map<UUID, Integer> resizing = new TreeMap<>(goals.resizing());
        resizing.entrySet().removeIf(topic -> hasSize(image.topic(topic.getKey()), topic.getValue()));
        goals = goals.withResizing(resizing);
        if (moving.isEmpty() && areAllAlive) {
            goals = goals.withRebalancing(false);
        }
        if (moving.isEmpty() && !goals.movesReplicas()) {
            goals = goals.withThrottle(0);
        }
        if (!goals.equals(image.membership())) {
            records.add(MetadataRecords.membershipChanged(goals));
        }
        return records;
    }

    /** Returns the moves in progress, then the planned ones, each with its final target. */
    static List<PartitionMove> remaining(MetadataImage image, IntPredicate alive) {
        Map<RaftGroupId, List<Integer>> targets = new LinkedHashMap<>();
        moving(image)
                .forEach(one ->
                        targets.put(one.partition().group(), one.partition().target()));
        targets.putAll(MovePlanner.plan(image, image.membership(), alive, Integer.MAX_VALUE));
        List<PartitionMove> moves = new ArrayList<>();
        targets.forEach((group, target) -> {
            PartitionAssignment assignment = Objects.requireNonNull(image.partition(group));
            PartitionImage partition = assignment.partition();
            moves.add(new PartitionMove(
                    new PartitionId(assignment.topic(), partition.partition()),
                    partition.currentBrokers(),
                    target,
                    partition.isReassigning()));
        });
        return moves;
    }

    static Stream<PartitionAssignment> moving(MetadataImage image) {
        return image.partitions().values().stream()
                .filter(one -> one.partition().isReassigning());
    }

    /** A move that waits for a dead broker must not hold up the others. */
    private static boolean canProgress(PartitionImage partition, LiveBrokers live) {
        List<Integer> current = partition.currentBrokers();
        return partition.target().stream().allMatch(id -> current.contains(id) || live.isAlive(id))
                && current.stream().filter(live::isAlive).count() > current.size() / 2;
    }

    static boolean holdsReplicas(MetadataImage image, int brokerId) {
        return image.partitions().values().stream()
                .flatMap(one -> image.placedReplicas(one.partition()).stream())
                .anyMatch(replica -> replica.brokerId() == brokerId);
    }

    private static boolean hasSize(@Nullable TopicImage topic, int factor) {
        return topic == null
                || topic.partitions().stream()
                        .allMatch(partition -> !partition.isReassigning()
                                && partition.replicas().size() == factor);
    }
}
