package dev.balsa.chaos.virtual;

import dev.balsa.chaos.plan.Plan;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Options of a simulated run. All except {@code lines} change the behavior of a seed.
 *
 * @param brokers number of brokers, or 0 to derive it from the seed
 * @param faultsMs simulated duration of the fault phase
 * @param operatorFaults number of operator faults; if positive, brokers also crash during bootstrap
 * @param transactions whether to run the transactional workload instead of the default one
 * @param membership whether brokers are drained, decommissioned and added again, controllers change and replicas move
 * @param plan the fault plan, or null to generate it from the seed
 * @param lines receives every event as text; may be null
 */
public record VirtualOptions(
        int brokers,
        long faultsMs,
        int operatorFaults,
        boolean transactions,
        boolean membership,
        @Nullable Plan plan,
        @Nullable Consumer<String> lines) {
    public static final VirtualOptions DEFAULT = new VirtualOptions(0, 25_000, 0, false, false, null, null);

    /** The plan is shorter, because its clock stops during most operator faults. */
    public static final VirtualOptions OPERATOR_FAULTS = new VirtualOptions(0, 6_000, 3, false, false, null, null);

    public VirtualOptions {
        if (brokers != 0 && (brokers < 3 || brokers > 9)) {
            throw new IllegalArgumentException("brokers have to be 3 to 9, not " + brokers);
        }
        if (faultsMs < 1_000) {
            throw new IllegalArgumentException("at least 1000 ms with faults are needed, not " + faultsMs);
        }
    }

    public VirtualOptions withBrokers(int count) {
        return new VirtualOptions(count, faultsMs, operatorFaults, transactions, membership, plan, lines);
    }

    public VirtualOptions withFaultsMs(long lengthMs) {
        return new VirtualOptions(brokers, lengthMs, operatorFaults, transactions, membership, plan, lines);
    }

    public VirtualOptions withTransactions(boolean enabled) {
        return new VirtualOptions(brokers, faultsMs, operatorFaults, enabled, membership, plan, lines);
    }

    public VirtualOptions withMembership(boolean enabled) {
        return new VirtualOptions(brokers, faultsMs, operatorFaults, transactions, enabled, plan, lines);
    }

    public VirtualOptions withPlan(Plan other) {
        return new VirtualOptions(brokers, faultsMs, operatorFaults, transactions, membership, other, lines);
    }

    public VirtualOptions withLines(Consumer<String> sink) {
        return new VirtualOptions(brokers, faultsMs, operatorFaults, transactions, membership, plan, sink);
    }

    /** Returns the command that runs one seed with these options. */
    public String replayCommand(long seed) {
        return "balsa simulate --cluster" + (operatorFaults > 0 ? " --operator-faults" : "")
                + (transactions ? " --load transactions" : "") + (membership ? " --membership" : "") + " --replay "
                + seed
                + (brokers > 0 ? " --nodes " + brokers : "");
    }
}
