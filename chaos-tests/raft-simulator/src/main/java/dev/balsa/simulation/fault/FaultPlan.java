package dev.balsa.simulation.fault;

import java.util.List;
import java.util.SortedSet;

/** The faults of one run in order of time. */
public record FaultPlan(List<PlannedFault> faults) {
    public FaultPlan {
        faults = List.copyOf(faults);
    }

    /** Returns a plan with only these faults. */
    public FaultPlan only(SortedSet<Integer> ids) {
        return new FaultPlan(
                faults.stream().filter(fault -> ids.contains(fault.id())).toList());
    }
}
