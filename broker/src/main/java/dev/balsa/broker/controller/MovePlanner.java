package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Computes the target assignments that the operator's goals require. It starts from the current targets and changes one
 * replica at a time, and every step improves the placement. A plan can therefore be cut short and computed again later,
 * by any controller.
 */
final class MovePlanner {

    private final MetadataImage image;
    private final ClusterMembership goals;
    private final IntPredicate alive;
    private final Racks racks;
    /** The live brokers that may take replicas. */
    private final List<Integer> hosts;

    private final BrokerLoad replicas = new BrokerLoad();
    private final BrokerLoad leaders = new BrokerLoad();
    private final Map<RaftGroupId, List<Integer>> targets = new LinkedHashMap<>();
    private int allowance;
    private boolean isCutShort;

    private MovePlanner(MetadataImage image, ClusterMembership goals, IntPredicate alive, int maxNewMoves) {
        this.image = image;
        this.goals = goals;
        this.alive = alive;
        this.racks = new Racks(image);
        this.hosts = hosts(image).stream().filter(alive::test).toList();
        this.allowance = maxNewMoves;
        image.partitions().values().forEach(this::addLoad);
    }

    /**
     * @param maxNewMoves limits the partitions that begin to copy data
     * @return the new target of each partition that changes, in the order planned
     */
    static Map<RaftGroupId, List<Integer>> plan(
            MetadataImage image, ClusterMembership goals, IntPredicate alive, int maxNewMoves) {
        return goals.movesReplicas() ? new MovePlanner(image, goals, alive, maxNewMoves).plan() : Map.of();
    }

    /** Returns the ids of the brokers that may hold replicas in the long run, alive or not. */
    static List<Integer> hosts(MetadataImage image) {
        return image.brokers().values().stream()
                .filter(broker ->
                        !broker.controllerOnly() && !image.membership().isDecommissioning(broker.id()))
                .map(BrokerRegistration::id)
                .toList();
    }

    /** Whether a partition on these brokers could never leave a decommissioning one if it had this many replicas. */
    static boolean blocksDecommission(MetadataImage image, List<Integer> brokers, int replicas) {
        return brokers.stream().anyMatch(image.membership()::isDecommissioning)
                && replicas > hosts(image).size();
    }

    private Map<RaftGroupId, List<Integer>> plan() {
        for (PartitionAssignment partition : image.partitions().values()) {
            Integer factor = goals.resizing().get(partition.topicId());
            if (factor != null) {
                resize(partition, factor);
            }
            evacuate(partition);
        }
        // Balancing without a broker that is only restarting would move data that must move again.
        boolean isComplete = hosts.equals(hosts(image));
        if (isComplete && goals.rebalancing()) {
            image.partitions().values().forEach(this::spreadOverRacks);
            replicas.balance(image.topics().values(), hosts, this::tryMoveReplica);
        }
        if (isComplete
                && !isCutShort
                && (goals.rebalancing() || goals.states().containsValue(BrokerState.DECOMMISSIONING))) {
            leaders.balance(image.topics().values(), hosts, this::tryMoveLeader);
        }
        targets.entrySet()
                .removeIf(target -> Objects.requireNonNull(image.partition(target.getKey()))
                        .partition()
                        .brokers()
                        .equals(target.getValue()));
        return targets;
    }

    private void resize(PartitionAssignment partition, int factor) {
        List<Integer> brokers = new ArrayList<>(target(partition));
        while (brokers.size() > factor) {
            brokers.remove(
                    /* element */ Collections.max(
                            brokers,
                            Comparator.<Integer, Boolean>comparing(id -> !alive.test(id))
                                    .thenComparing(goals::isDecommissioning)
                                    .thenComparing(id -> !partition
                                            .partition()
                                            .currentBrokers()
                                            .contains(id))
                                    .thenComparingInt(id -> racks.neighbors(id, brokers))
                                    .thenComparing(id -> !id.equals(brokers.getFirst()))
                                    .thenComparing(replicas.lightestFirst(partition.topicId()))));
        }
        for (int missing = factor - brokers.size(); missing > 0; missing--) {
            bestHost(partition, brokers).ifPresent(brokers::add);
        }
        retarget(partition, brokers);
    }

    private void evacuate(PartitionAssignment partition) {
        for (int from : target(partition)) {
            if (goals.isDecommissioning(from)) {
                bestHost(partition, without(target(partition), from))
                        .filter(to -> !alive.test(from) || !waitsForRack(target(partition), from, to))
                        .ifPresent(to -> replace(partition, from, to));
            }
        }
    }

    /**
     * Whether a move would make the partition depend on one rack only because a better host is down. A replica on a
     * dead broker moves anyway, since the partition already lacks that copy.
     */
    private boolean waitsForRack(List<Integer> brokers, int from, int to) {
        IntPredicate survives =
                host -> racks.criticalRack(replaced(brokers, from, host)).isEmpty();
        return !survives.test(to) && hosts(image).stream().anyMatch(id -> !brokers.contains(id) && survives.test(id));
    }

    private static List<Integer> replaced(List<Integer> brokers, int from, int to) {
        return brokers.stream().map(id -> id == from ? to : id).toList();
    }

    private void spreadOverRacks(PartitionAssignment partition) {
        for (int from : target(partition).reversed()) {
            if (racks.neighbors(from, target(partition)) > 0) {
                bestHost(partition, without(target(partition), from))
                        .filter(to -> to != from && racks.costOfMove(target(partition), from, to) < 0)
                        .ifPresent(to -> replace(partition, from, to));
            }
        }
    }

    private Optional<Integer> bestHost(PartitionAssignment partition, List<Integer> others) {
        return hosts.stream()
                .filter(id -> !others.contains(id))
                .min(Comparator.<Integer>comparingInt(id -> racks.neighbors(id, others))
                        .thenComparing(replicas.lightestFirst(partition.topicId())));
    }

    private boolean tryMoveReplica(PartitionAssignment partition, int from, int to) {
        return !isCutShort
                && !target(partition).contains(to)
                && racks.costOfMove(target(partition), from, to) <= 0
                && replace(partition, from, to);
    }

    private boolean tryMoveLeader(PartitionAssignment partition, int from, int to) {
        if (!target(partition).contains(to)) {
            return false;
        }
        List<Integer> brokers = new ArrayList<>(target(partition));
        Collections.swap(brokers, brokers.indexOf(from), brokers.indexOf(to));
        set(partition, brokers);
        return true;
    }

    private boolean replace(PartitionAssignment partition, int from, int to) {
        return retarget(partition, replaced(target(partition), from, to));
    }

    /** Changes the set of replicas, unless the allowance of new moves is used up. */
    private boolean retarget(PartitionAssignment partition, List<Integer> brokers) {
        if (brokers.equals(target(partition))) {
            return false;
        }
        boolean isNew = !partition.partition().isReassigning()
                && !targets.containsKey(partition.partition().group());
        if (isNew && allowance-- <= 0) {
            isCutShort = true;
            return false;
        }
        set(partition, brokers);
        return true;
    }

    private void set(PartitionAssignment partition, List<Integer> brokers) {
        target(partition).forEach(id -> replicas.remove(id, partition));
        leaders.remove(target(partition).getFirst(), partition);
        targets.put(partition.partition().group(), List.copyOf(brokers));
        addLoad(partition);
    }

    private void addLoad(PartitionAssignment partition) {
        target(partition).forEach(id -> replicas.add(id, partition));
        leaders.add(target(partition).getFirst(), partition);
    }

    private List<Integer> target(PartitionAssignment partition) {
        List<Integer> planned = targets.get(partition.partition().group());
        return planned == null ? partition.partition().brokers() : planned;
    }

    private static List<Integer> without(List<Integer> brokers, int removed) {
        return brokers.stream().filter(id -> id != removed).toList();
    }
}
