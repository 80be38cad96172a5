package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.simulation.engine.Randomness;
import java.util.List;
import java.util.Set;

/**
 * The sizes that a seed draws for its cluster.
 *
 * @param controllers the number of initial controllers, whose ids start at 1
 * @param replicas the initial replication factor of the topics whose records the history lists
 * @param minReplicas the fewest replicas to which a partition is relocated
 * @param maxReplicas the most
 */
record ClusterShape(int brokers, int controllers, int replicas, int minReplicas, int maxReplicas) {
    /** The replicas or controllers that survive the loss of one disk. */
    static final int REDUNDANCY = 3;

    static final int MAX_REPLICAS = 7;

    /** The cost of a seed grows with the square of its brokers, since each probes all others. */
    private static final List<Integer> FAST_SIZES = List.of(1, 2, 2, 3, 3, 3, 3, 3, 4, 4, 4, 4, 4, 5, 5, 5, 6, 7);

    static ClusterShape draw(SimulatedWorld world, SimulatedOptions options, Set<Feature> features) {
        Randomness random = world.random("size");
        boolean isFast = options.mix() == Mix.FAST;
        boolean losesDisks = features.stream().anyMatch(Feature::losesDisks);
        int brokers = options.brokers() > 0
                ? options.brokers()
                : isFast ? fastSize(random, features) : fullSize(random, features);
        int usual = Math.min(REDUNDANCY, brokers);
        int controllers = brokers;
        if (isFast) {
            int fewest = losesDisks || features.contains(Feature.MEMBERSHIP) ? REDUNDANCY : 1;
            controllers = random.chance(0.6) ? usual : random.between(fewest, brokers);
        }
        if (!features.contains(Feature.REPLICA_COUNTS)) {
            return new ClusterShape(brokers, controllers, usual, usual, usual);
        }
        int min = losesDisks ? REDUNDANCY : 1;
        // A whole set can move away only if it leaves brokers free.
        int max = Math.min(brokers, random.chance(0.6) ? Math.max(min, random.between(2, REDUNDANCY)) : MAX_REPLICAS);
        return new ClusterShape(brokers, controllers, random.between(min, max), min, max);
    }

    private static int fullSize(Randomness random, Set<Feature> features) {
        boolean usesSpares = features.contains(Feature.RELOCATIONS) || features.contains(Feature.LASTING_OUTAGE);
        return random.chance(usesSpares ? 0.4 : 0.8) && !features.contains(Feature.MEMBERSHIP) ? 3 : 5;
    }

    private static int fastSize(Randomness random, Set<Feature> features) {
        int fewest = 1;
        if (features.contains(Feature.MEMBERSHIP)) {
            fewest = 5;
        } else if (features.contains(Feature.LASTING_OUTAGE)) {
            // With five, a partition keeps its majority without its leader and the first successor.
            fewest = random.chance(0.6) ? 5 : REDUNDANCY;
        } else if (features.contains(Feature.WIPES) || features.contains(Feature.MOVES)) {
            fewest = REDUNDANCY;
        }
        return Math.max(fewest, random.pick(FAST_SIZES));
    }
}
