package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.simulation.engine.Randomness;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What the seeds of a batch draw from, and how long each one runs. */
public enum Mix {
    /** Every feature and fault. */
    FULL(/* partitions= */ 2, /* quietMs= */ 1_000, /* healedMs= */ 4_000),
    /** Only membership changes, halts, crashes and network faults, under a light load, for many more seeds. */
    FAST(/* partitions= */ 4, /* quietMs= */ 500, /* healedMs= */ 500);

    private static final Map<Feature, Double> FAST_PROBABILITIES = Map.ofEntries(
            Map.entry(Feature.RELOCATIONS, 0.85),
            Map.entry(Feature.REPLICA_COUNTS, 0.85),
            Map.entry(Feature.SMALL_LIMITS, 0.85),
            Map.entry(Feature.SEGMENT_COPIES, 0.5),
            Map.entry(Feature.SEVERAL_LOOPS, 0.4),
            Map.entry(Feature.LEASE_READS, 0.3),
            Map.entry(Feature.HALTS, 0.3),
            Map.entry(Feature.LASTING_OUTAGE, 0.15),
            Map.entry(Feature.WIPES, 0.15),
            Map.entry(Feature.METADATA_CUTS, 0.15),
            Map.entry(Feature.MOVES, 0.15),
            Map.entry(Feature.DISTANT_BROKER, 0.1),
            Map.entry(Feature.MEMBERSHIP, 0.05));

    private static final Set<FaultKind> FAST_KINDS = Set.of(
            FaultKind.KILL,
            FaultKind.POWER_CUT,
            FaultKind.PAUSE,
            FaultKind.CUT,
            FaultKind.ONE_WAY_CUT,
            FaultKind.BRIDGE,
            FaultKind.ISOLATE,
            FaultKind.LOSS,
            FaultKind.DELAY,
            FaultKind.REORDER,
            FaultKind.RESET);

    /** Of the main topic. */
    final int partitions;

    /** The time under load before the faults. */
    final long quietMs;

    /** The least time under load after the cluster has become healthy again. */
    final long healedMs;

    Mix(int partitions, long quietMs, long healedMs) {
        this.partitions = partitions;
        this.quietMs = quietMs;
        this.healedMs = healedMs;
    }

    /** Whether a seed of this mix may have the feature. */
    public boolean offers(Feature feature) {
        return this == FULL || FAST_PROBABILITIES.containsKey(feature);
    }

    /** Draws a seed's features, which include the required ones. */
    Set<Feature> draw(long seed, Set<Feature> required) {
        if (this == FULL) {
            return Feature.draw(seed, required);
        }
        Set<Feature> drawn = EnumSet.noneOf(Feature.class);
        drawn.addAll(required);
        FAST_PROBABILITIES.forEach((feature, probability) -> {
            if (Randomness.stream(seed, "feature-" + feature.text()).chance(probability)) {
                drawn.add(feature);
            }
        });
        return Collections.unmodifiableSet(drawn);
    }

    /** Returns the options of the ordinary faults, which may target these partitions and coordinators. */
    PlanOptions ordinaryFaults(List<String> targetedPartitions, List<String> groups, List<String> transactionalIds) {
        boolean isFast = this == FAST;
        return new PlanOptions(
                /* durationMs= */ isFast ? 7_000 : 15_000,
                /* gapMinMs= */ 700,
                /* gapMaxMs= */ isFast ? 3_500 : 5_000,
                /* periodMs= */ 8_000,
                /* repairMs= */ 0,
                /* settleMs= */ 0,
                isFast ? FAST_KINDS : SimulatedInjector.KINDS,
                targetedPartitions,
                groups,
                transactionalIds);
    }
}
