package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.workload.TopicChurn;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Stops brokers one after another, and keeps them down. After each, every partition that still has a majority must
 * serve within a bound, while clients wait for those that have none.
 *
 * <p>Besides the main topic, it checks two that exist only during the fault: one whose many partitions lose their
 * majority, and one whose partitions lose as many replicas as they can afford.
 */
final class LastingOutage {
    private static final long BOUND_MS = 10_000;
    private static final long POLL_US = 100_000;
    private static final int MAX_FRAGILE_PARTITIONS = 40;
    private static final int ROBUST_PARTITIONS = 4;

    private final SimulatedCluster cluster;
    private final SimulatedWorld world;
    private final SimulatedSupervisor supervisor;
    private final SimulatedAdmin admin;
    private final Randomness random;
    private final long stageMs;
    private final List<Integer> victims;
    private final List<Integer> survivors;
    private final String fragile;
    private final String robust;
    private final List<TopicPartition> partitions;

    /** @param victims in the order in which they stop; at least one broker must remain */
    LastingOutage(
            SimulatedCluster cluster,
            SimulatedSupervisor supervisor,
            SimulatedAdmin admin,
            PlannedFault planned,
            List<Integer> victims) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.supervisor = supervisor;
        this.admin = admin;
        this.random = world.random("outage-" + planned.id());
        this.stageMs = planned.durationMs();
        this.victims = victims;
        this.survivors = cluster.context().brokers().stream()
                .filter(broker -> !victims.contains(broker))
                .toList();
        this.fragile = TopicChurn.name("fragile", Integer.toString(planned.id()));
        this.robust = TopicChurn.name("robust", Integer.toString(planned.id()));
        this.partitions = new ArrayList<>(cluster.main().partitions());
    }

    void run(Runnable done) {
        int lost = random.between(1, Math.min(2, victims.size()));
        int kept = random.between(1, Math.min(lost, survivors.size()));
        int affordable = Math.min(victims.size(), Math.min(survivors.size() - 1, ClusterShape.MAX_REPLICAS / 2));
        create(
                fragile,
                random.between(MAX_FRAGILE_PARTITIONS / 4, MAX_FRAGILE_PARTITIONS),
                lost,
                kept,
                () -> create(robust, ROBUST_PARTITIONS, affordable, affordable + 1, () -> stopNext(0, done)));
    }

    /** Places each partition on the first victims and on random survivors. Usually a victim leads. */
    private void create(String topic, int partitionCount, int onVictims, int onSurvivors, Runnable then) {
        CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder().setName(topic);
        for (int partition = 0; partition < partitionCount; partition++) {
            List<Integer> replicas = new ArrayList<>(victims.subList(0, onVictims));
            random.shuffle(replicas);
            List<Integer> others = new ArrayList<>(survivors);
            random.shuffle(others);
            replicas.addAll(others.subList(0, onSurvivors));
            if (random.chance(0.3)) {
                random.shuffle(replicas);
            }
            request.addAssignmentsBuilder().addAllReplicas(replicas);
            partitions.add(new TopicPartition(topic, partition));
        }
        admin.createTopic(request.build(), then);
    }

    private void stopNext(int stopped, Runnable done) {
        if (stopped == victims.size()) {
            victims.forEach(supervisor::release);
            admin.deleteTopic(fragile, () -> admin.deleteTopic(robust, done));
            return;
        }
        // Together with the next one, a leader dies with the follower that was to succeed it.
        int next = random.between(stopped + 1, victims.size());
        for (int victim : victims.subList(stopped, next)) {
            supervisor.stop(victim, random.chance(0.7) ? SimulatedMachine::kill : SimulatedMachine::cutPower);
        }
        // A power cut takes a moment, in which the broker still serves.
        world.queue().in(POLL_US, () -> new Stage(victims.subList(0, next), () -> stopNext(next, done)).poll());
    }

    /** The time in which the same brokers are down. It lasts at least as long as planned. */
    private final class Stage {
        private final List<Integer> down;
        private final Runnable done;
        private final long beganMs = world.nowMs();
        private final Set<TopicPartition> unserved = new LinkedHashSet<>(partitions);
        private final List<Clients> probes = new ArrayList<>();

        Stage(List<Integer> down, Runnable done) {
            this.down = down;
            this.done = done;
            for (SimulatedMachine machine : cluster.machines()) {
                if (!down.contains(machine.id())) {
                    Clients clients = new Clients(cluster.context().on(List.of(machine)));
                    clients.start(process -> new OutageProbe(process, cluster.main(), unserved), 200, 500);
                    probes.add(clients);
                }
            }
        }

        void poll() {
            long elapsedMs = world.nowMs() - beganMs;
            List<TopicPartition> late = elapsedMs < stageMs ? List.of() : withMajority(unserved);
            if (elapsedMs >= stageMs && late.isEmpty()) {
                world.coverage().count(Invariant.MAJORITY_SERVES, partitions.size() - unserved.size());
                world.coverage().count(Coverage.Event.PARTITIONS_WITHOUT_MAJORITY, unserved.size());
                probes.forEach(Clients::stop);
                done.run();
            } else if (!late.isEmpty() && elapsedMs > BOUND_MS) {
                throw Invariant.MAJORITY_SERVES.violation("The brokers " + down + " have been down for " + elapsedMs
                        + " ms, and " + late + " have not served although they have a majority. "
                        + (unserved.size() - late.size()) + " other partitions have none.");
            } else {
                world.queue().in(POLL_US, this::poll);
            }
        }
    }

    /** Asks the Raft cores, since partitions may be moving. */
    private List<TopicPartition> withMajority(Set<TopicPartition> candidates) {
        Map<TopicPartition, List<RaftStatus>> running = new HashMap<>();
        for (SimulatedMachine machine : cluster.machines()) {
            for (RaftGroup group : machine.runningReplicas()) {
                GroupDescriptor replica = group.log().descriptor();
                running.computeIfAbsent(
                                new TopicPartition(replica.topic(), replica.partition()), _ -> new ArrayList<>())
                        .add(group.status());
            }
        }
        return candidates.stream()
                .filter(partition -> hasMajority(running.getOrDefault(partition, List.of())))
                .toList();
    }

    /**
     * Whether any replica can be elected, including one whose removal is not committed. A replica with a longer log
     * gives it no vote.
     */
    static boolean hasMajority(List<RaftStatus> running) {
        return running.stream()
                .filter(RaftStatus::mayCampaign)
                .anyMatch(candidate -> votes(candidate, running)
                        > candidate.configuration().voters().size() / 2);
    }

    private static long votes(RaftStatus candidate, List<RaftStatus> running) {
        return running.stream()
                .filter(replica -> candidate.configuration().isVoter(replica.self(), replica.logId()))
                .filter(replica -> RedundancyOracle.BY_LOG.compare(replica, candidate) <= 0)
                .count();
    }
}
