package dev.balsa.chaos.plan;

import dev.balsa.chaos.history.HistoryEvent;
import java.util.List;

/**
 * @param id unique in the plan, and stable when other faults are removed
 * @param atMs start time relative to the fault phase
 * @param durationMs time until the fault is healed
 */
public record PlannedFault(int id, long atMs, long durationMs, Fault fault, Target target) {
    public PlannedFault {
        if (id < 0 || atMs < 0 || durationMs < 0) {
            throw new IllegalArgumentException("negative: " + id + " at " + atMs + " for " + durationMs);
        }
        if (fault.kind() == FaultKind.BOOTSTRAP_CRASH
                && !(target instanceof Target.Broker || target instanceof Target.One)) {
            throw new IllegalArgumentException("bootstrap-crash needs the target broker(ID) or one(PICK)");
        }
        boolean wantsClient = fault.kind().scope() == FaultKind.Scope.CLIENT;
        if (wantsClient != target instanceof Target.Client) {
            throw new IllegalArgumentException(
                    fault.kind().text() + " cannot have the target " + PlanText.target(target));
        }
    }

    public long endMs() {
        return atMs + durationMs;
    }

    /** Returns the history's event for one phase of this fault. */
    public HistoryEvent event(HistoryEvent.FaultPhase phase, List<Integer> brokers) {
        return new HistoryEvent.Fault(id, phase, PlanText.fault(fault), PlanText.target(target), brokers);
    }
}
