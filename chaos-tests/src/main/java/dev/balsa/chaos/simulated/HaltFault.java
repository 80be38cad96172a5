package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;

/**
 * Halts a few replicas of one broker, either once or whenever they run with their present logs. The fault lasts until
 * they have been reopened or discarded, or the broker has stopped.
 */
record HaltFault(
        SimulatedWorld world,
        List<SimulatedMachine> machines,
        SimulatedSupervisor supervisor,
        SimulatedMachine machine) {
    private static final int MAX_REPLICAS = 4;
    private static final long REBOOT_US = 300_000;

    /** The reopenings take 13 s. */
    private static final long OPERATOR_DELAY_MS = 20_000;

    void run(PlannedFault planned, Runnable done) {
        Randomness random = world.random("halt-" + planned.id());
        boolean isPersistent = planned.fault().is(Parameter.PERSISTENT);
        ReplicaHalts halts = machine.halts();
        // Repeated transient halts would use up the reopenings.
        List<RaftGroup> candidates = new ArrayList<>(machine.runningReplicas());
        candidates.removeIf(replica -> replica.id().equals(RaftGroupId.METADATA) || halts.hasAffected(replica.id()));
        List<RaftGroup> victims = new ArrayList<>();
        for (int left = random.between(1, MAX_REPLICAS); left > 0 && !candidates.isEmpty(); left--) {
            RaftGroup victim = candidates.remove(random.nextInt(candidates.size()));
            boolean crashes = random.chance(0.25);
            halts.inject(victim, isPersistent ? Integer.MAX_VALUE : 1, () -> beforeRebuild(crashes));
            victims.add(victim);
            world.coverage().count(Coverage.Event.HALTS_INJECTED);
        }
        long operatorMs = world.nowMs() + OPERATOR_DELAY_MS;
        new Waiter(world)
                .when(
                        Invariant.HALT_RECOVERY,
                        () -> {
                            List<RaftGroup> waiting = victims.stream()
                                    .filter(victim -> !hasRecovered(victim, isPersistent))
                                    .toList();
                            if (!halts.equals(machine.halts()) || !machine.isRunning() || waiting.isEmpty()) {
                                return true;
                            }
                            if (isPersistent
                                    && world.nowMs() >= operatorMs
                                    && waiting.stream().noneMatch(this::hasLeader)) {
                                // Without a majority, health tells the operator to restart the broker.
                                world.coverage().count(Coverage.Event.REBUILDS_REJECTED);
                                supervisor.stop(machine.id(), SimulatedMachine::kill);
                                supervisor.release(machine.id());
                            }
                            return false;
                        },
                        () -> "halted replicas of broker " + machine.id() + " have not recovered",
                        () -> {
                            world.coverage().count(Invariant.HALT_RECOVERY);
                            done.run();
                        });
    }

    private void beforeRebuild(boolean crashes) {
        world.coverage().count(Coverage.Event.REPLICAS_REBUILT);
        if (crashes) {
            supervisor.stop(machine.id(), SimulatedMachine::cutPower);
            world.queue().in(REBOOT_US, () -> supervisor.release(machine.id()));
        }
    }

    private boolean hasRecovered(RaftGroup victim, boolean isPersistent) {
        return ((PartitionLog) victim.log()).isDropped()
                || (!isPersistent
                        && machine.runningReplicas().stream()
                                .anyMatch(replica -> replica.id().equals(victim.id()) && !replica.equals(victim)));
    }

    private boolean hasLeader(RaftGroup victim) {
        return machines.stream()
                .flatMap(other -> other.runningReplicas().stream())
                .anyMatch(replica ->
                        replica.id().equals(victim.id()) && replica.status().role() == Role.LEADER);
    }
}
