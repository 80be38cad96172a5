package dev.balsa.chaos.simulated;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/** Bounds the error of the cluster time by the errors that the clocks had while no majority of them was right. */
final class ClockErrors {
    /** The time for which nodes keep the last reading of a peer's clock. */
    private static final long READING_MS = 10_000;

    private static final long UNCORRECTED = Long.MAX_VALUE;

    /** A wrong reading, which other nodes may use until the given time. */
    private record Reading(long errorMs, long untilMs) {}

    private final List<SimulatedMachine> machines;
    private final LongSupplier nowMs;
    private final Map<Integer, Reading> readings = new HashMap<>();
    private final Set<Integer> jumped = new HashSet<>();
    private final int toleratedClocks;
    private long aheadMs;
    private long behindMs;

    /** @param canShrink whether brokers are decommissioned, which lowers the majority */
    ClockErrors(List<SimulatedMachine> machines, LongSupplier nowMs, boolean canShrink) {
        this.nowMs = nowMs;
        this.toleratedClocks = canShrink ? 1 : (machines.size() - 1) / 2;
        this.machines = machines;
    }

    /** Reports a jump of one clock, or its correction. */
    void onJump(int broker) {
        jumped.add(broker);
        onChange();
    }

    /**
     * Reports any change of a clock. Without jumps, the plan keeps a majority right at every moment. With them, clocks
     * that were wrong at different times count together, since nodes keep each reading for most of a run.
     */
    void onChange() {
        countRecentReadings();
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

    /** Clocks that were wrong in the same direction shortly after each other can pass for a majority. */
    private void countRecentReadings() {
        long timeMs = nowMs.getAsLong();
        readings.replaceAll((_, old) -> new Reading(old.errorMs(), Math.min(old.untilMs(), timeMs + READING_MS)));
        readings.values().removeIf(old -> old.untilMs() < timeMs);
        machines.stream()
                .filter(SimulatedMachine::hasWrongClock)
                .forEach(machine -> readings.put(machine.id(), new Reading(machine.clockErrorMs(), UNCORRECTED)));
        long ahead = readings.values().stream().filter(one -> one.errorMs() > 0).count();
        if (Math.max(ahead, readings.size() - ahead) > toleratedClocks) {
            jumped.addAll(readings.keySet());
            for (Reading reading : readings.values()) {
                aheadMs = Math.max(aheadMs, reading.errorMs());
                behindMs = Math.max(behindMs, -reading.errorMs());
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
