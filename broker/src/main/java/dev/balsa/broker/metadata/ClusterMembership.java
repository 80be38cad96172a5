package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.MembershipChanged;
import dev.balsa.raft.ReplicaId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The operator's goals for brokers, controllers and placement. The steps towards them are derived from the image, so no
 * progress is stored.
 *
 * @param controllers ids of the intended voters of the metadata log; empty while they are the initial controllers
 * @param states by broker id; omits active brokers
 * @param decommissioned data directories that may never rejoin
 * @param resizing by topic id, the replication factors that partitions have yet to reach
 * @param fixedSize ids of the internal topics that no longer grow with the cluster, because the operator chose their
 *     replication factor
 * @param throttleBytesPerSecond the rate at which each broker copies existing records for reassignments; 0 for no limit
 */
public record ClusterMembership(
        List<Integer> controllers,
        SortedMap<Integer, BrokerState> states,
        SortedSet<ReplicaId> decommissioned,
        Divergences divergences,
        boolean rebalancing,
        SortedMap<UUID, Integer> resizing,
        SortedSet<UUID> fixedSize,
        long throttleBytesPerSecond) {

    public static final ClusterMembership INITIAL = new ClusterMembership(
            List.of(), new TreeMap<>(), new TreeSet<>(), Divergences.NONE, false, new TreeMap<>(), new TreeSet<>(), 0);

    public ClusterMembership {
        controllers = List.copyOf(controllers);
        states = Collections.unmodifiableSortedMap(new TreeMap<>(states));
        decommissioned = Collections.unmodifiableSortedSet(new TreeSet<>(decommissioned));
        resizing = Collections.unmodifiableSortedMap(new TreeMap<>(resizing));
        fixedSize = Collections.unmodifiableSortedSet(new TreeSet<>(fixedSize));
    }

    public BrokerState state(int brokerId) {
        return states.getOrDefault(brokerId, BrokerState.ACTIVE);
    }

    public boolean isDecommissioning(int brokerId) {
        return state(brokerId) == BrokerState.DECOMMISSIONING;
    }

    /** Returns the ids of the drained or the decommissioning brokers, in order. */
    public List<Integer> brokersIn(BrokerState state) {
        return states.keySet().stream().filter(id -> state(id) == state).toList();
    }

    /** Returns the ids of the intended controllers. */
    public List<Integer> controllersOr(List<Integer> initial) {
        return controllers.isEmpty() ? initial : controllers;
    }

    /** Returns whether a rebalance, a decommission or a change of a replication factor is in progress. */
    public boolean movesReplicas() {
        return rebalancing || !resizing.isEmpty() || states.containsValue(BrokerState.DECOMMISSIONING);
    }

    public ClusterMembership withControllers(List<Integer> ids) {
        return new ClusterMembership(
                ids, states, decommissioned, divergences, rebalancing, resizing, fixedSize, throttleBytesPerSecond);
    }

    public ClusterMembership withState(int brokerId, BrokerState state) {
        SortedMap<Integer, BrokerState> changed = new TreeMap<>(states);
        changed.put(brokerId, state);
        changed.remove(brokerId, BrokerState.ACTIVE);
        return new ClusterMembership(
                controllers,
                changed,
                decommissioned,
                divergences,
                rebalancing,
                resizing,
                fixedSize,
                throttleBytesPerSecond);
    }

    public ClusterMembership withDecommissioned(ReplicaId directory) {
        SortedSet<ReplicaId> all = new TreeSet<>(decommissioned);
        all.add(directory);
        return new ClusterMembership(
                controllers,
                withState(directory.brokerId(), BrokerState.ACTIVE).states(),
                all,
                divergences.withReport(directory.brokerId(), false).withForce(directory.brokerId(), false),
                rebalancing,
                resizing,
                fixedSize,
                throttleBytesPerSecond);
    }

    public ClusterMembership withDivergences(Divergences changed) {
        return new ClusterMembership(
                controllers, states, decommissioned, changed, rebalancing, resizing, fixedSize, throttleBytesPerSecond);
    }

    public ClusterMembership withRebalancing(boolean inProgress) {
        return new ClusterMembership(
                controllers,
                states,
                decommissioned,
                divergences,
                inProgress,
                resizing,
                fixedSize,
                throttleBytesPerSecond);
    }

    public ClusterMembership withResizing(Map<UUID, Integer> factors) {
        return new ClusterMembership(
                controllers,
                states,
                decommissioned,
                divergences,
                rebalancing,
                new TreeMap<>(factors),
                fixedSize,
                throttleBytesPerSecond);
    }

    public ClusterMembership withFixedSize(UUID topicId) {
        SortedSet<UUID> all = new TreeSet<>(fixedSize);
        all.add(topicId);
        return new ClusterMembership(
                controllers, states, decommissioned, divergences, rebalancing, resizing, all, throttleBytesPerSecond);
    }

    public ClusterMembership withThrottle(long bytesPerSecond) {
        return new ClusterMembership(
                controllers, states, decommissioned, divergences, rebalancing, resizing, fixedSize, bytesPerSecond);
    }

    static ClusterMembership of(MembershipChanged message) {
        SortedMap<Integer, BrokerState> states = new TreeMap<>();
        message.getDrainedList().forEach(id -> states.put(id, BrokerState.DRAINED));
        message.getDecommissioningList().forEach(id -> states.put(id, BrokerState.DECOMMISSIONING));
        SortedMap<UUID, Integer> resizing = new TreeMap<>();
        message.getResizingList()
                .forEach(topic -> resizing.put(Ids.uuid(topic.getTopicId()), topic.getReplicationFactor()));
        return new ClusterMembership(
                message.getControllersList(),
                states,
                new TreeSet<>(Ids.replicas(message.getDecommissionedList())),
                new Divergences(Set.copyOf(message.getDivergedList()), Set.copyOf(message.getForcedList())),
                message.getRebalancing(),
                resizing,
                new TreeSet<>(message.getFixedSizeList().stream().map(Ids::uuid).toList()),
                message.getThrottleBytesPerSecond());
    }

    MembershipChanged toMessage() {
        MembershipChanged.Builder message = MembershipChanged.newBuilder()
                .addAllControllers(controllers)
                .addAllDrained(brokersIn(BrokerState.DRAINED))
                .addAllDecommissioning(brokersIn(BrokerState.DECOMMISSIONING))
                .addAllDecommissioned(Ids.toMessages(decommissioned))
                .addAllDiverged(divergences.reported())
                .addAllForced(divergences.forced())
                .setRebalancing(rebalancing)
                .setThrottleBytesPerSecond(throttleBytesPerSecond);
        resizing.forEach((id, factor) ->
                message.addResizingBuilder().setTopicId(Ids.toMessage(id)).setReplicationFactor(factor));
        fixedSize.forEach(id -> message.addFixedSize(Ids.toMessage(id)));
        return message.build();
    }
}
