package dev.balsa.chaos.simulated;

import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Stops and starts simulated brokers for faults that may overlap: a broker runs again when the last fault releases it.
 */
final class SimulatedSupervisor {
    private static final int MAX_RESTART_DELAY_MS = 400;

    private final SimulatedWorld world;
    private final List<SimulatedMachine> machines;
    private final Randomness random;
    private final Map<Integer, Integer> stops = new HashMap<>();
    private final Map<Integer, Integer> pauses = new HashMap<>();
    private final Map<Integer, Deque<Integer>> startupCrashes = new HashMap<>();

    SimulatedSupervisor(SimulatedWorld world, List<SimulatedMachine> machines) {
        this.world = world;
        this.machines = machines;
        this.random = world.random("supervisor");
    }

    SimulatedMachine machine(int broker) {
        return machines.get(broker - 1);
    }

    /** Whether no broker is stopped or about to crash. */
    boolean isIdle() {
        return stops.values().stream().allMatch(count -> count == 0);
    }

    /** Starts all brokers for the first time, in random order. */
    void startAll() {
        for (SimulatedMachine machine : machines) {
            stop(machine.id(), _ -> releaseSoon(machine.id()));
        }
    }

    /** Stops a broker and keeps it down until {@link #release}. */
    void stop(int broker, Consumer<SimulatedMachine> how) {
        stops.merge(broker, 1, Integer::sum);
        how.accept(machine(broker));
    }

    void release(int broker) {
        if (stops.merge(broker, -1, Integer::sum) > 0) {
            return;
        }
        machine(broker).powerOn();
        machine(broker).start();
        if (pauses.getOrDefault(broker, 0) > 0) {
            machine(broker).freeze();
        }
        Integer step = crashesOf(broker).poll();
        if (step != null) {
            stop(broker, machine -> machine.crashAt(step, () -> releaseSoon(broker)));
        }
    }

    private void releaseSoon(int broker) {
        world.queue().in(SimulatedRun.us(random.between(0, MAX_RESTART_DELAY_MS)), () -> release(broker));
    }

    /** Makes a future start of the broker crash at this disk operation, counted from 1. The broker then restarts. */
    void crashDuringStartup(int broker, int step) {
        crashesOf(broker).add(step);
    }

    private Deque<Integer> crashesOf(int broker) {
        return startupCrashes.computeIfAbsent(broker, _ -> new ArrayDeque<>());
    }

    void pause(int broker) {
        pauses.merge(broker, 1, Integer::sum);
        machine(broker).freeze();
    }

    void resume(int broker) {
        if (pauses.merge(broker, -1, Integer::sum) == 0) {
            machine(broker).thaw();
        }
    }
}
