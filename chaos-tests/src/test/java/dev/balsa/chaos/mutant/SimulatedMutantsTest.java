package dev.balsa.chaos.mutant;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanFormatException;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.simulated.MigrationRun;
import dev.balsa.chaos.simulated.SimulatedOptions;
import dev.balsa.chaos.simulated.SimulatedResult;
import dev.balsa.chaos.simulated.SimulatedRun;
import dev.balsa.mutation.MutantLoader;
import dev.balsa.simulation.engine.InvariantViolation;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The cluster simulator detects each of its mutants, and passes the same run without the bug. */
@Tag("full")
class SimulatedMutantsTest {
    private static final int MAX_SEEDS = 100;
    private static final int MAX_FAST_SEEDS = 1_000;
    private static final List<String> FAST_MIX = List.of("fast");
    private static final List<String> MIGRATIONS = List.of("migrations");

    /** Only JDK types cross to the class loader of a mutant, which has its own copy of the simulator. */
    public static final class Probe implements BiFunction<Long, Map<String, List<String>>, List<String>> {
        public Probe() {}

        /** Runs a seed, and returns its anomalies and the invariant that ended it. */
        @Override
        public List<String> apply(Long seed, Map<String, List<String>> run) {
            List<String> load = run.getOrDefault("load", List.of());
            if (load.equals(MIGRATIONS)) {
                MigrationRun.Result result = MigrationRun.run(seed, null);
                System.out.println(result);
                return Stream.ofNullable(result.violation())
                        .map(InvariantViolation::invariant)
                        .toList();
            }
            SimulatedOptions options = load.equals(FAST_MIX)
                    ? SimulatedOptions.FAST
                    : SimulatedOptions.only(load.stream()
                            .map(name -> Feature.ofText(name).orElseThrow())
                            .toArray(Feature[]::new));
            List<String> faults = run.getOrDefault("faults", List.of());
            SimulatedResult result = SimulatedRun.run(
                    seed, faults.isEmpty() ? options : options.withBrokers(3).withPlan(plan(faults)));
            System.out.println(result);
            return Stream.concat(
                            result.checkResult().found().stream()
                                    .map(found -> found.anomaly().text()),
                            Stream.ofNullable(result.violation())
                                    .map(thrown -> ((InvariantViolation) thrown).invariant()))
                    .toList();
        }

        /** Lasts at least 3 s, and until just after the last fault begins. */
        private static Plan plan(List<String> faults) {
            String lastStart = faults.getLast().split(" ", -1)[2];
            long durationMs = Math.max(3_000, Long.parseLong(lastStart.replace("ms", "")) + 500);
            try {
                return PlanText.parse(
                        Stream.concat(Stream.of("balsa-plan 1", "duration " + durationMs + "ms"), faults.stream())
                                .toList());
            } catch (PlanFormatException e) {
                throw new IllegalArgumentException(e);
            }
        }
    }

    /** {@code -Dmutants=REGEX} selects some of them. */
    static Stream<ChaosMutant> mutants() throws IOException {
        return ChaosMutants.all().stream()
                .filter(mutant -> mutant.isSimulated() && mutant.name().matches(System.getProperty("mutants", ".*")));
    }

    /** The known seeds only save time. Any change of the brokers changes what a seed does, so others follow them. */
    @ParameterizedTest
    @MethodSource("mutants")
    void isDetected(ChaosMutant mutant) throws Exception {
        Map<String, List<String>> run = Map.of("load", mutant.load(), "faults", mutant.simulatedFaults());
        List<String> expected = Stream.concat(
                        mutant.violates().stream(), mutant.finds().stream().map(Anomaly::text))
                .toList();
        try (MutantLoader loader = new MutantLoader(mutant.compile())) {
            @SuppressWarnings("unchecked")
            var mutated = (BiFunction<Long, Map<String, List<String>>, List<String>>) loader.newInstance(Probe.class);
            long detecting = Stream.concat(
                            mutant.seeds().stream(),
                            LongStream.rangeClosed(1, mutant.load().equals(FAST_MIX) ? MAX_FAST_SEEDS : MAX_SEEDS)
                                    .boxed())
                    .filter(seed -> !Collections.disjoint(expected, mutated.apply(seed, run)))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("No seed detected " + mutant + " as " + expected));
            System.out.println(mutant + " is detected by seed " + detecting);
            assertEquals(List.of(), new Probe().apply(detecting, run), "seed " + detecting + " without the bug");
        }
    }
}
