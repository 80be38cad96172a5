package dev.balsa.chaos.mutant;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanFormatException;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.simulated.SimulatedOptions;
import dev.balsa.chaos.simulated.SimulatedResult;
import dev.balsa.chaos.simulated.SimulatedRun;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.mutation.MutantLoader;
import dev.balsa.simulation.engine.InvariantViolation;
import java.io.IOException;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The whole-cluster simulator detects bugs in health reporting, rollback detection and transactions, and passes the
 * same run without the bug.
 */
@Tag("full")
class SimulatedMutantsTest {
    private static final int MAX_SEEDS = 6;
    private static final int MAX_RANDOM_SEEDS = 200;

    /** Runs a seed with the given faults and returns the anomalies, and any violation that ended the run. */
    public static class Probe implements BiFunction<Long, List<String>, List<String>> {
        public Probe() {}

        /** At least 3 s, and until just after the last fault begins. */
        private static long durationMs(List<String> faults) {
            String lastStart = faults.getLast().split(" ", -1)[2];
            return Math.max(3_000, Long.parseLong(lastStart.replace("ms", "")) + 500);
        }

        SimulatedOptions options() {
            return SimulatedOptions.OPERATOR_FAULTS;
        }

        @Override
        public List<String> apply(Long seed, List<String> faults) {
            try {
                Plan plan = PlanText.parse(Stream.concat(
                                Stream.of("balsa-plan 1", "duration " + durationMs(faults) + "ms"), faults.stream())
                        .toList());
                SimulatedResult result =
                        SimulatedRun.run(seed, options().withBrokers(3).withPlan(plan));
                System.out.println(result);
                return Stream.concat(
                                result.checkResult().found().stream()
                                        .map(found -> found.anomaly().text()),
                                Stream.ofNullable(result.violation()).map(Throwable::toString))
                        .toList();
            } catch (PlanFormatException e) {
                throw new IllegalArgumentException(e);
            }
        }
    }

    public static final class TransactionProbe extends Probe {
        public TransactionProbe() {}

        @Override
        SimulatedOptions options() {
            return SimulatedOptions.DEFAULT.withLoad(LoadKind.TRANSACTIONS);
        }
    }

    public static final class CompactionProbe extends Probe {
        public CompactionProbe() {}

        @Override
        SimulatedOptions options() {
            return SimulatedOptions.DEFAULT.withLoad(LoadKind.COMPACTION);
        }
    }

    /**
     * Runs a seed with the features and faults that it draws, and returns the violated invariant, the first anomaly, or
     * an empty string.
     */
    public static final class SwarmProbe implements LongFunction<String> {
        public SwarmProbe() {}

        @Override
        public String apply(long seed) {
            SimulatedResult result = SimulatedRun.run(seed, SimulatedOptions.SWARM);
            System.out.println(result);
            return result.violation() instanceof InvariantViolation violation
                    ? violation.invariant()
                    : result.finding().split(":", 2)[0];
        }
    }

    static Stream<ChaosMutant> swarmMutants() throws IOException {
        return ChaosMutants.all().stream().filter(mutant -> !mutant.violates().isEmpty());
    }

    /** The known seeds only save time. Any change of the brokers changes what a seed does, so others follow them. */
    @ParameterizedTest
    @MethodSource("swarmMutants")
    void isDetectedByRandomSeeds(ChaosMutant mutant) throws Exception {
        try (MutantLoader loader = new MutantLoader(mutant.compile())) {
            @SuppressWarnings("unchecked")
            var mutated = (LongFunction<String>) loader.newInstance(SwarmProbe.class);
            long detecting = Stream.concat(
                            mutant.seeds().stream(),
                            LongStream.rangeClosed(1, MAX_RANDOM_SEEDS).boxed())
                    .filter(seed -> mutant.violates().contains(mutated.apply(seed)))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("No seed detected " + mutant + " as " + mutant.violates()));
            assertEquals("", new SwarmProbe().apply(detecting), "seed " + detecting + " without the bug");
        }
    }

    static Stream<ChaosMutant> mutants() throws IOException {
        return ChaosMutants.all().stream()
                .filter(mutant -> !mutant.simulatedFaults().isEmpty());
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isDetected(ChaosMutant mutant) throws Exception {
        Probe original = switch (mutant.load()) {
            case TRANSACTIONS -> new TransactionProbe();
            case COMPACTION -> new CompactionProbe();
            default -> new Probe();
        };
        try (MutantLoader loader = new MutantLoader(mutant.compile())) {
            @SuppressWarnings("unchecked")
            var mutated = (BiFunction<Long, List<String>, List<String>>) loader.newInstance(original.getClass());
            for (long seed = 1; seed <= MAX_SEEDS; seed++) {
                List<String> found = mutated.apply(seed, mutant.simulatedFaults());
                if (mutant.finds().stream().map(Anomaly::text).anyMatch(found::contains)) {
                    assertEquals(
                            List.of(),
                            original.apply(seed, mutant.simulatedFaults()),
                            "seed " + seed + " without the bug");
                    return;
                }
            }
        }
        throw new AssertionError("Seeds 1 to " + MAX_SEEDS + " did not detect " + mutant + " as " + mutant.finds());
    }
}
