package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.workload.LoadKind;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Options of a simulated run. All except {@code lines} change the behavior of a seed.
 *
 * @param brokers number of brokers, or 0 to derive it from the seed
 * @param faultsMs simulated duration of the fault phase
 * @param operatorFaults number of operator faults; if positive, brokers also crash during bootstrap
 * @param load the workload: {@code RAW}, {@code TRANSACTIONS}, {@code COMPACTION} or {@code IDLE}; with {@code swarm},
 *     {@code TIERING}, {@code BACKUPS} or {@code QUEUES} adds that feature to every seed
 * @param membership whether brokers are drained, decommissioned and added again, controllers change and replicas move
 * @param swarm whether each seed draws its own {@link Feature}s, in place of the three options above
 * @param plan the fault plan, or null to generate it from the seed
 * @param lines receives every event as text; may be null
 */
public record SimulatedOptions(
        int brokers,
        long faultsMs,
        int operatorFaults,
        LoadKind load,
        boolean membership,
        boolean swarm,
        @Nullable Plan plan,
        @Nullable Consumer<String> lines) {
    public static final SimulatedOptions DEFAULT =
            new SimulatedOptions(0, 25_000, 0, LoadKind.RAW, false, false, null, null);

    public static final SimulatedOptions SWARM =
            new SimulatedOptions(0, 15_000, 0, LoadKind.RAW, false, true, null, null);

    /** The plan is shorter, because its clock stops during most operator faults. */
    public static final SimulatedOptions OPERATOR_FAULTS =
            new SimulatedOptions(0, 6_000, 3, LoadKind.RAW, false, false, null, null);

    public SimulatedOptions {
        if (brokers != 0 && (brokers < 3 || brokers > 9)) {
            throw new IllegalArgumentException("brokers have to be 3 to 9, not " + brokers);
        }
        if (faultsMs < 1_000) {
            throw new IllegalArgumentException("at least 1000 ms with faults are needed, not " + faultsMs);
        }
    }

    public SimulatedOptions withBrokers(int count) {
        return new SimulatedOptions(count, faultsMs, operatorFaults, load, membership, swarm, plan, lines);
    }

    public SimulatedOptions withFaultsMs(long lengthMs) {
        return new SimulatedOptions(brokers, lengthMs, operatorFaults, load, membership, swarm, plan, lines);
    }

    /** Returns the features of a seed; without {@code swarm}, only those that the other options name. */
    public Set<Feature> features(long seed) {
        if (swarm) {
            return switch (load) {
                case TIERING -> Feature.draw(seed, Set.of(Feature.TIERING));
                case BACKUPS -> Feature.draw(seed, Set.of(Feature.BACKUPS));
                case QUEUES -> Feature.draw(seed, Set.of(Feature.QUEUES));
                default -> Feature.draw(seed);
            };
        }
        Set<Feature> features = EnumSet.noneOf(Feature.class);
        switch (load) {
            case TRANSACTIONS -> features.add(Feature.TRANSACTIONS);
            case COMPACTION -> features.add(Feature.COMPACTION);
            case IDLE -> features.add(Feature.IDLE);
            default -> features.addAll(List.of(Feature.PRODUCE, Feature.GROUPS, Feature.TOPIC_CHURN));
        }
        if (membership) {
            features.addAll(List.of(Feature.MEMBERSHIP, Feature.SEGMENT_COPIES));
        }
        if (operatorFaults > 0) {
            features.add(Feature.OPERATOR_FAULTS);
        } else if (load != LoadKind.TRANSACTIONS) {
            // Not with operator faults, since a rollback without a witness may repeat generations.
            features.add(Feature.CLASSIC_GROUPS);
        }
        return features;
    }

    public SimulatedOptions withLoad(LoadKind kind) {
        return new SimulatedOptions(brokers, faultsMs, operatorFaults, kind, membership, swarm, plan, lines);
    }

    public SimulatedOptions withMembership(boolean enabled) {
        return new SimulatedOptions(brokers, faultsMs, operatorFaults, load, enabled, swarm, plan, lines);
    }

    public SimulatedOptions withPlan(Plan other) {
        return new SimulatedOptions(brokers, faultsMs, operatorFaults, load, membership, swarm, other, lines);
    }

    public SimulatedOptions withLines(Consumer<String> sink) {
        return new SimulatedOptions(brokers, faultsMs, operatorFaults, load, membership, swarm, plan, sink);
    }

    /** Returns the command that runs one seed with these options. */
    public String replayCommand(long seed) {
        return "balsa simulate --cluster" + (operatorFaults > 0 ? " --operator-faults" : "")
                + (load == LoadKind.RAW && (swarm || operatorFaults > 0 || membership) ? "" : " --load " + load.text())
                + (membership ? " --membership" : "")
                + " --replay "
                + seed
                + (brokers > 0 ? " --nodes " + brokers : "");
    }
}
