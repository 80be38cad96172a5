package dev.balsa.chaos.simulated;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Bounds the error of the cluster time by the errors that the clocks had while no majority of them was right. */
final class ClockErrors {
    private final List<SimulatedMachine> machines;
    private final Set<Integer> jumped = new HashSet<>();
    private final int toleratedClocks;
    private long aheadMs;
    private long behindMs;

    /** @param canShrink whether brokers are decommissioned, which lowers the majority */
    ClockErrors(List<SimulatedMachine> machines, boolean canShrink) {
        this.toleratedClocks = canShrink ? 1 : (machines.size() - 1) / 2;
        this.machines = machines;
    }

    /** Reports a jump of one clock, or its correction. */
    void onJump(int broker) {
        jumped.add(broker);
        onChange();
    }

    /**
     * Reports any change of a clock. Without jumps, the plan keeps a majority right. With them, clocks that were
     * wrong at different times count together, since nodes keep each reading for most of a run.
     */
    void onChange() {
        machines.stream()
                .filter(SimulatedMachine::hasWrongClock)
                .filter(_ -> !jumped.isEmpty())
                .forEach(machine -> jumped.add(machine.id()));
        if (!jumped.isEmpty()) {
            for (SimulatedMachine machine : machines) {
                aheadMs = Math.max(aheadMs, machine.clockErrorMs());
                behindMs = Math.max(behindMs, -machine.clockErrorMs());
            }
        }
    }

    /** Returns by how much data may have expired early so far; 0 if a majority was always right. */
    long boundMs() {
        return jumped.size() > toleratedClocks ? aheadMs + behindMs : 0;
    }

    /** Whether a minute is enough to wait for expiry, which a jump and its correction can each delay by their size. */
    boolean canAwaitExpiry() {
        return 2 * boundMs() < Waiter.LIMIT_MS * 2 / 3;
    }
}
