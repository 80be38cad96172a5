package dev.balsa.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Searches for a smaller plan that still fails, within a limit on the number of runs. No plan is run twice.
 *
 * @param <P> a plan, with value equality
 */
public final class Minimizer<P> {
    private final Predicate<P> fails;
    private final int maxRuns;
    private final Map<P, Boolean> tried = new HashMap<>();
    private P smallest;

    /**
     * @param failing a plan known to fail
     * @param fails runs a plan; invoked sequentially on the calling thread
     */
    public Minimizer(P failing, int maxRuns, Predicate<P> fails) {
        this.smallest = failing;
        this.maxRuns = maxRuns;
        this.fails = fails;
    }

    /** Returns the smallest failing plan so far. */
    public P smallest() {
        return smallest;
    }

    /** Returns the number of plans run, which excludes the original. */
    public int runs() {
        return tried.size();
    }

    public boolean hasRunsLeft() {
        return runs() < maxRuns;
    }

    /** Makes the candidate the smallest plan if it fails, and returns whether it did. */
    public boolean accepts(P candidate) {
        if (candidate.equals(smallest) || !(hasRunsLeft() || tried.containsKey(candidate))) {
            return false;
        }
        boolean isFailing = tried.computeIfAbsent(candidate, fails::test);
        if (isFailing) {
            smallest = candidate;
        }
        return isFailing;
    }

    /**
     * Removes faults by delta debugging (Zeller and Hildebrandt, TSE 2002).
     *
     * @param planOf returns the plan that has only the given faults
     */
    public <F> void dropFaults(Function<P, List<F>> faultsOf, Function<List<F>, P> planOf) {
        Predicate<List<F>> suffice = faults -> accepts(planOf.apply(faults));
        if (suffice.test(List.of())) {
            return;
        }
        int parts = 2;
        while (faultsOf.apply(smallest).size() > 1 && hasRunsLeft()) {
            List<F> faults = faultsOf.apply(smallest);
            int granularity = Math.min(parts, faults.size());
            if (triesParts(faults, granularity, true, suffice)) {
                parts = 2;
            } else if (triesParts(faults, granularity, false, suffice)) {
                parts = Math.max(2, granularity - 1);
            } else if (granularity == faults.size()) {
                return;
            } else {
                parts = 2 * granularity;
            }
        }
    }

    /** Tries each part alone, or the faults without it, until one suffices. */
    private static <F> boolean triesParts(List<F> faults, int parts, boolean alone, Predicate<List<F>> suffice) {
        for (int part = 0; part < parts; part++) {
            int from = part * faults.size() / parts;
            int to = (part + 1) * faults.size() / parts;
            List<F> rest = new ArrayList<>(faults);
            rest.subList(from, to).clear();
            if (suffice.test(alone ? faults.subList(from, to) : rest)) {
                return true;
            }
        }
        return false;
    }
}
