package dev.balsa.simulation;

import dev.balsa.simulation.fault.PlannedFault;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * Removes faults from a failing seed's plan while it still violates the same invariant. The seed's other random
 * choices are unchanged.
 */
public final class FaultPlanMinimizer {
    /**
     * @param smallest the failing run with the fewest faults that was found
     * @param runs how many runs it took
     */
    public record Minimized(SeedResult smallest, int runs) {
        /** The {@link SimulationOptions#onlyFaults} that reproduce this run. */
        public SortedSet<Integer> faultIds() {
            SortedSet<Integer> ids = new TreeSet<>();
            smallest.plan().faults().forEach(fault -> ids.add(fault.id()));
            return ids;
        }
    }

    private FaultPlanMinimizer() {}

    /**
     * @param failing a failed result obtained with these options
     * @param maxRuns limit on the number of runs
     */
    public static Minimized minimize(SeedResult failing, SimulationOptions options, int maxRuns) {
        return minimize(
                failing,
                maxRuns,
                ids -> Simulation.run(failing.seed(), options.withLines(null).withOnlyFaults(ids)));
    }

    static Minimized minimize(SeedResult failing, int maxRuns, Function<SortedSet<Integer>, SeedResult> runWith) {
        Violation violation = failing.violation();
        if (violation == null) {
            throw new IllegalArgumentException("cannot minimize a run that passed: " + failing);
        }
        AtomicReference<SeedResult> smallest = new AtomicReference<>(failing);
        List<Integer> all =
                failing.plan().faults().stream().map(PlannedFault::id).toList();
        Minimizer<List<Integer>> search = new Minimizer<>(all, maxRuns, ids -> {
            SeedResult result = runWith.apply(new TreeSet<>(ids));
            Violation found = result.violation();
            boolean isSame = found != null && found.invariant().equals(violation.invariant());
            if (isSame) {
                smallest.set(result);
            }
            return isSame;
        });
        search.dropFaults(ids -> ids, ids -> ids);
        return new Minimized(Objects.requireNonNull(smallest.get()), search.runs());
    }
}
