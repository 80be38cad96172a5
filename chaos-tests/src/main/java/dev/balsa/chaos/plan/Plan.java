package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The faults of one run, ordered by start time.
 *
 * @param seed the seed of the plan and of the run's other random choices
 * @param durationMs length of the fault phase
 */
public record Plan(long seed, long durationMs, List<PlannedFault> faults) {
    private static final Comparator<PlannedFault> BY_TIME =
            Comparator.comparingLong(PlannedFault::atMs).thenComparingInt(PlannedFault::id);

    public Plan {
        List<PlannedFault> sorted = new ArrayList<>(faults);
        sorted.sort(BY_TIME);
        faults = List.copyOf(sorted);
        Set<Integer> ids = new HashSet<>();
        for (PlannedFault fault : faults) {
            if (!ids.add(fault.id())) {
                throw new IllegalArgumentException("two faults have the number " + fault.id());
            }
        }
    }

    public Plan with(List<PlannedFault> others) {
        return new Plan(seed, durationMs, others);
    }

    /** Returns the crashes that are injected while the cluster is created. */
    public List<PlannedFault> duringBootstrap() {
        return faults.stream()
                .filter(planned -> planned.fault().kind() == FaultKind.BOOTSTRAP_CRASH)
                .toList();
    }

    /** Returns the faults that are injected under load, in order. */
    public List<PlannedFault> underLoad() {
        return faults.stream()
                .filter(planned -> planned.fault().kind() != FaultKind.BOOTSTRAP_CRASH)
                .toList();
    }
}
