package dev.balsa.chaos.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts successful operations per workload. A workload whose requests were all rejected would otherwise pass every
 * check.
 */
public final class WorkloadProgress {
    /** A workload with fewer successful operations makes the run inconclusive. */
    private static final long MIN_SUCCESSES = 10;

    private final Map<Integer, Successes> byProcess = new HashMap<>();
    private final Map<String, Successes> byName = new TreeMap<>();
    private boolean hasObservedFault;

    private static final class Successes {
        private long all;
        private long afterFirstFault;
    }

    public void joined(int process, String load) {
        byProcess.put(process, byName.computeIfAbsent(load, name -> new Successes()));
    }

    public void succeeded(int process, boolean isAfterFault) {
        Successes successes = byProcess.get(process);
        if (successes != null) {
            successes.all++;
            successes.afterFirstFault += isAfterFault ? 1 : 0;
        }
    }

    /** Counts an event of a run in progress, for {@link #hasEnoughSuccesses}. */
    public void observe(HistoryEvent event) {
        if (event instanceof HistoryEvent.Joined(int process, String load)) {
            joined(process, load);
        } else if (event instanceof HistoryEvent.Succeeded) {
            succeeded(event.process(), hasObservedFault);
        } else if (event instanceof HistoryEvent.Fault fault && fault.disturbsWorkloads()) {
            hasObservedFault = true;
        }
    }

    /** Whether every workload has as many successful operations as the checker requires. */
    public boolean hasEnoughSuccesses() {
        return voidReasons(hasObservedFault).isEmpty();
    }

    /** Returns the reasons why the run is inconclusive. */
    public List<String> voidReasons(boolean hasFaults) {
        List<String> reasons = new ArrayList<>();
        byName.forEach((load, successes) -> {
            if (successes.all < MIN_SUCCESSES) {
                reasons.add(successes.all + " operations of workload " + load + " succeeded, but at least "
                        + MIN_SUCCESSES + " are required");
            } else if (hasFaults && successes.afterFirstFault == 0) {
                reasons.add("no operation of workload " + load + " succeeded after the first fault");
            }
        });
        return reasons;
    }
}
