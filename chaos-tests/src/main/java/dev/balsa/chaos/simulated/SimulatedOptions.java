package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.Plan;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Options of a simulated run. All except {@code lines} change the behavior of a seed.
 *
 * @param mix what the seeds draw from
 * @param brokers number of brokers, or 0 to derive it from the seed
 * @param required the features that every seed has
 * @param drawsOthers whether each seed also draws features of its own
 * @param plan the fault plan, or null to generate it from the seed
 * @param lines receives every event as text; may be null
 */
public record SimulatedOptions(
        Mix mix,
        int brokers,
        Set<Feature> required,
        boolean drawsOthers,
        @Nullable Plan plan,
        @Nullable Consumer<String> lines) {
    /** The random mix. */
    public static final SimulatedOptions DEFAULT = new SimulatedOptions(Mix.FULL, 0, Set.of(), true, null, null);

    /** The fast mix. */
    public static final SimulatedOptions FAST = new SimulatedOptions(Mix.FAST, 0, Set.of(), true, null, null);

    public SimulatedOptions {
        if (brokers != 0 && (brokers < 3 || brokers > 9)) {
            throw new IllegalArgumentException("brokers have to be 3 to 9, not " + brokers);
        }
        // The order of the features decides the plan, so it must be the same in every JVM.
        Set<Feature> ordered = EnumSet.noneOf(Feature.class);
        ordered.addAll(required);
        required = Collections.unmodifiableSet(ordered);
    }

    /** Returns the options with which every seed has exactly these features. */
    public static SimulatedOptions only(Feature... features) {
        return new SimulatedOptions(Mix.FULL, 0, Set.of(features), false, null, null);
    }

    public Set<Feature> features(long seed) {
        return drawsOthers ? mix.draw(seed, required) : required;
    }

    public SimulatedOptions withBrokers(int count) {
        return new SimulatedOptions(mix, count, required, drawsOthers, plan, lines);
    }

    public SimulatedOptions withPlan(Plan other) {
        return new SimulatedOptions(mix, brokers, required, drawsOthers, other, lines);
    }

    public SimulatedOptions withLines(Consumer<String> sink) {
        return new SimulatedOptions(mix, brokers, required, drawsOthers, plan, sink);
    }

    /** Returns the command that runs one seed with these options. */
    public String replayCommand(long seed) {
        String load = required.stream().map(Feature::text).collect(Collectors.joining(","));
        return "balsa simulate --cluster" + (mix == Mix.FAST ? " --fast" : "")
                + (load.isEmpty() ? "" : " --load " + load) + (drawsOthers ? "" : " --only") + " --replay " + seed
                + (brokers > 0 ? " --nodes " + brokers : "");
    }
}
