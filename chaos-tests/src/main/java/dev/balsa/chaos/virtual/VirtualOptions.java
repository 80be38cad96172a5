package dev.balsa.chaos.virtual;

import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.workload.LoadKind;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Options of a simulated run. All except {@code lines} change the behavior of a seed.
 *
 * @param brokers number of brokers, or 0 to derive it from the seed
 * @param faultsMs simulated duration of the fault phase
 * @param operatorFaults number of operator faults; if positive, brokers also crash during bootstrap
 * @param load the workload: {@code RAW}, {@code TRANSACTIONS}, {@code COMPACTION} or {@code IDLE}
 * @param membership whether brokers are drained, decommissioned and added again, controllers change and replicas move
 * @param plan the fault plan, or null to generate it from the seed
 * @param lines receives every event as text; may be null
 */
public record VirtualOptions(
        int brokers,
        long faultsMs,
        int operatorFaults,
        LoadKind load,
        boolean membership,
        @Nullable Plan plan,
        @Nullable Consumer<String> lines) {
    public static final VirtualOptions DEFAULT = new VirtualOptions(0, 25_000, 0, LoadKind.RAW, false, null, null);

    /** The plan is shorter, because its clock stops during most operator faults. */
    public static final VirtualOptions OPERATOR_FAULTS =
            new VirtualOptions(0, 6_000, 3, LoadKind.RAW, false, null, null);

    public VirtualOptions {
        if (brokers != 0 && (brokers < 3 || brokers > 9)) {
            throw new IllegalArgumentException("brokers have to be 3 to 9, not " + brokers);
        }
        if (faultsMs < 1_000) {
            throw new IllegalArgumentException("at least 1000 ms with faults are needed, not " + faultsMs);
        }
    }

    public VirtualOptions withBrokers(int count) {
        return new VirtualOptions(count, faultsMs, operatorFaults, load, membership, plan, lines);
    }

    public VirtualOptions withFaultsMs(long lengthMs) {
        return new VirtualOptions(brokers, lengthMs, operatorFaults, load, membership, plan, lines);
    }

    public boolean transactions() {
        return load == LoadKind.TRANSACTIONS;
    }

    public VirtualOptions withLoad(LoadKind kind) {
        return new VirtualOptions(brokers, faultsMs, operatorFaults, kind, membership, plan, lines);
    }

    public VirtualOptions withMembership(boolean enabled) {
        return new VirtualOptions(brokers, faultsMs, operatorFaults, load, enabled, plan, lines);
    }

    public VirtualOptions withPlan(Plan other) {
        return new VirtualOptions(brokers, faultsMs, operatorFaults, load, membership, other, lines);
    }

    public VirtualOptions withLines(Consumer<String> sink) {
        return new VirtualOptions(brokers, faultsMs, operatorFaults, load, membership, plan, sink);
    }

    /** Returns the command that runs one seed with these options. */
    public String replayCommand(long seed) {
        return "balsa simulate --cluster" + (operatorFaults > 0 ? " --operator-faults" : "")
                + (load == LoadKind.RAW ? "" : " --load " + load.text()) + (membership ? " --membership" : "")
                + " --replay "
                + seed
                + (brokers > 0 ? " --nodes " + brokers : "");
    }
}
