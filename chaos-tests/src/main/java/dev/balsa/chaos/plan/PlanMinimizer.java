package dev.balsa.chaos.plan;

import dev.balsa.simulation.Minimizer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Minimises a failing plan. It first removes faults, then narrows targets, shortens and weakens faults, and trims idle
 * time. A run takes minutes, so the largest reductions come first.
 */
public final class PlanMinimizer {
    private static final long MIN_DURATION_MS = 250;
    /** Time kept after the last fault is healed. */
    private static final long TAIL_MS = 1_000;

    /**
     * @param smallest the smallest failing plan found
     * @param runs number of plans run, which excludes the original
     * @param isComplete false if the run limit ended the search
     */
    public record Minimised(Plan smallest, int runs, boolean isComplete) {}

    private PlanMinimizer() {}

    /**
     * @param failing a plan known to fail
     * @param maxRuns maximum number of plans to try
     * @param fails runs a plan; invoked sequentially on the calling thread
     */
    public static Minimised minimise(Plan failing, int maxRuns, Predicate<Plan> fails) {
        Minimizer<Plan> search = new Minimizer<>(failing, maxRuns, fails);
        search.dropFaults(Plan::faults, failing::with);
        simplify(search);
        return new Minimised(search.smallest(), search.runs(), search.hasRunsLeft());
    }

    /** For nondeterministic failures: a plan fails if {@code needed} of at most {@code attempts} runs fail. */
    public static Predicate<Plan> failsOften(int needed, int attempts, Predicate<Plan> fails) {
        return plan -> {
            int failures = 0;
            for (int attempt = 0; attempt < attempts && failures < needed; attempt++) {
                if (failures + attempts - attempt < needed) {
                    return false;
                }
                if (fails.test(plan)) {
                    failures++;
                }
            }
            return failures >= needed;
        };
    }

    private static void simplify(Minimizer<Plan> search) {
        boolean changed = true;
        while (changed && search.hasRunsLeft()) {
            changed = false;
            for (int index = 0; index < search.smallest().faults().size(); index++) {
                while (simplifyOne(search, index)) {
                    changed = true;
                }
            }
            changed |= search.accepts(shortened(search.smallest()));
        }
    }

    private static boolean simplifyOne(Minimizer<Plan> search, int index) {
        Plan smallest = search.smallest();
        PlannedFault planned = smallest.faults().get(index);
        for (PlannedFault simpler : Simplifications.of(planned, MIN_DURATION_MS)) {
            List<PlannedFault> faults = new ArrayList<>(smallest.faults());
            faults.set(index, simpler);
            if (search.accepts(smallest.with(faults))) {
                return true;
            }
        }
        return false;
    }

    /** Trims the idle time before the first fault and after the last. */
    private static Plan shortened(Plan smallest) {
        if (smallest.faults().isEmpty()) {
            return smallest;
        }
        long firstMs = smallest.faults().getFirst().atMs();
        long lastMs = 0;
        List<PlannedFault> earlier = new ArrayList<>();
        for (PlannedFault fault : smallest.faults()) {
            lastMs = Math.max(lastMs, fault.endMs() - firstMs);
            earlier.add(new PlannedFault(
                    fault.id(), fault.atMs() - firstMs, fault.durationMs(), fault.fault(), fault.target()));
        }
        return new Plan(smallest.seed(), Math.min(smallest.durationMs(), lastMs + TAIL_MS), earlier);
    }
}
