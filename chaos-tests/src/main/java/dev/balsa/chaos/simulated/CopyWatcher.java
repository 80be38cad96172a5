package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Finds the moment at which learners have copied a part of their leader's log, so that a fault can hit them there. */
record CopyWatcher(SimulatedWorld world, List<SimulatedMachine> machines, Randomness random) {
    private static final long TIMEOUT_MS = 1_500;

    /** An unthrottled copy takes only milliseconds. */
    private static final long MAX_POLL_US = 10_000;

    /** A copy of one partition, by the ids of its brokers. */
    record Copy(int leader, List<Integer> learners) {}

    /** Passes on a copy to one of these brokers. If none begins in time, one of the brokers takes both roles. */
    void await(List<Integer> brokers, Consumer<Copy> then) {
        poll(brokers, world.nowMs() + TIMEOUT_MS, then);
    }

    private void poll(List<Integer> brokers, long deadlineMs, Consumer<Copy> then) {
        List<Copy> copies = copies();
        copies.removeIf(copy -> Collections.disjoint(copy.learners(), brokers));
        if (!copies.isEmpty()) {
            world.coverage().count(Coverage.Event.COPIES_INTERRUPTED);
            then.accept(random.pick(copies));
        } else if (world.nowMs() >= deadlineMs) {
            int broker = random.pick(brokers);
            then.accept(new Copy(broker, List.of(broker)));
        } else {
            world.queue().in(random.between(1, MAX_POLL_US), () -> poll(brokers, deadlineMs, then));
        }
    }

    private List<Copy> copies() {
        Map<RaftGroupId, List<RaftStatus>> groups = new TreeMap<>();
        for (SimulatedMachine machine : machines) {
            for (RaftGroup group : machine.runningReplicas()) {
                groups.computeIfAbsent(group.id(), _ -> new ArrayList<>()).add(group.status());
            }
        }
        List<Copy> copies = new ArrayList<>();
        groups.values()
                .forEach(replicas -> replicas.stream()
                        .filter(replica -> replica.role() == Role.LEADER)
                        .forEach(leader -> copies.add(new Copy(
                                leader.self().brokerId(),
                                replicas.stream()
                                        .filter(replica -> isCopying(replica, leader))
                                        .map(replica -> replica.self().brokerId())
                                        .toList()))));
        return copies;
    }

    private static boolean isCopying(RaftStatus replica, RaftStatus leader) {
        return leader.configuration().learners().contains(replica.self())
                && replica.lastIndex() > 0
                && replica.lastIndex() < leader.commitIndex();
    }
}
