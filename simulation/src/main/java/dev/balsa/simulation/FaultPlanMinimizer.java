package dev.balsa.simulation;

import dev.balsa.simulation.fault.PlannedFault;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Removes faults from a failing seed's plan while it still violates the same invariant (delta debugging; Zeller and
 * Hildebrandt, TSE 2002). The seed's other random choices are unchanged.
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

    private final Function<SortedSet<Integer>, SeedResult> runWith;
    private final String invariant;
    private final int maxRuns;
    private SeedResult smallest;
    private int runs;

    private FaultPlanMinimizer(
            SeedResult failing, String invariant, int maxRuns, Function<SortedSet<Integer>, SeedResult> runWith) {
        this.runWith = runWith;
        this.invariant = invariant;
        this.maxRuns = maxRuns;
        this.smallest = failing;
    }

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
        FaultPlanMinimizer minimizer = new FaultPlanMinimizer(failing, violation.invariant(), maxRuns, runWith);
        minimizer.shrink();
        return new Minimized(minimizer.smallest, minimizer.runs);
    }

    private void shrink() {
        if (fails(List.of())) {
            return;
        }
        int parts = 2;
        while (smallest.plan().faults().size() > 1 && runs < maxRuns) {
            List<PlannedFault> faults = smallest.plan().faults();
            int granularity = Math.min(parts, faults.size());
            if (dropsOnePart(faults, granularity)) {
                parts = Math.max(2, granularity - 1);
            } else if (granularity == faults.size()) {
                return;
            } else {
                parts = 2 * granularity;
            }
        }
    }

    private boolean dropsOnePart(List<PlannedFault> faults, int parts) {
        for (int part = 0; part < parts && runs < maxRuns; part++) {
            int from = part * faults.size() / parts;
            int to = (part + 1) * faults.size() / parts;
            List<PlannedFault> rest = new ArrayList<>(faults.subList(0, from));
            rest.addAll(faults.subList(to, faults.size()));
            if (fails(rest)) {
                return true;
            }
        }
        return false;
    }

    private boolean fails(List<PlannedFault> faults) {
        SortedSet<Integer> ids = new TreeSet<>();
        faults.forEach(fault -> ids.add(fault.id()));
        runs++;
        SeedResult result = runWith.apply(ids);
        Violation violation = result.violation();
        boolean same = violation != null && violation.invariant().equals(invariant);
        if (same) {
            smallest = result;
        }
        return same;
    }
}
