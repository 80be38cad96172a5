package dev.balsa.chaos.check;

import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanFormatException;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.PlannedFault;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** Decides whether a run is void: too small or incomplete to have revealed an anomaly. */
final class VoidRun {
    private VoidRun() {}

    /** Returns the reasons why the run is inconclusive; empty for a valid run. */
    static List<String> reasons(HistoryIndex historyIndex) {
        if (!historyIndex.aborts().isEmpty()) {
            // Whatever else the history lacks follows from these.
            return historyIndex.aborts().stream()
                    .flatMap(aborted -> Stream.concat(
                            Stream.of("aborted: " + aborted.cause()),
                            aborted.health().stream().map(finding -> "cluster health: " + finding)))
                    .distinct()
                    .toList();
        }
        List<String> reasons = new ArrayList<>();
        long operations = historyIndex.records().count() + historyIndex.recordsReturned();
        if (operations < historyIndex.header().minimumActivity().operations()) {
            reasons.add(operations + " operations, but at least "
                    + historyIndex.header().minimumActivity().operations() + " are required");
        }
        if (historyIndex.faultCount() < historyIndex.header().minimumActivity().faults()) {
            reasons.add(historyIndex.faultCount() + " faults, but at least "
                    + historyIndex.header().minimumActivity().faults() + " are required");
        }
        planned(historyIndex, reasons);
        if (historyIndex.faultCount() > 0 && !historyIndex.wasAcknowledgedAfterFirstFault()) {
            reasons.add("nothing was acknowledged after the first fault");
        }
        reasons.addAll(historyIndex.loads().voidReasons(historyIndex.faultCount() > 0));
        for (PartitionLog log : historyIndex.logs()) {
            if (log.acknowledgedCount() > 0 && !log.isDrained()) {
                reasons.add("the final read of " + log.name() + " did not reach its end");
            }
        }
        transactions(historyIndex, reasons);
        if (!historyIndex.hasEnded()) {
            reasons.add("the history ends before the run does");
        }
        return reasons;
    }

    private static void transactions(HistoryIndex historyIndex, List<String> reasons) {
        Collection<Transaction> transactions = historyIndex.transactions().all();
        if (transactions.isEmpty()) {
            return;
        }
        if (transactions.stream()
                .noneMatch(one -> one.isCommitted() && one.committedLine() > historyIndex.firstFaultLine())) {
            reasons.add(
                    "no transaction committed" + (historyIndex.firstFaultLine() > 0 ? " after the first fault" : ""));
        }
        for (PartitionLog log : historyIndex.logs()) {
            if (log.acknowledgedCount() > 0 && log.committedDrainedLine() == 0) {
                reasons.add("the final read of " + log.name() + " with read_committed did not reach its end");
            }
        }
    }

    private static void planned(HistoryIndex historyIndex, List<String> reasons) {
        if (historyIndex.header().plan().isEmpty()) {
            return;
        }
        try {
            Plan plan = PlanText.parse(historyIndex.header().plan());
            long missing = plan.faults().stream()
                    .map(PlannedFault::id)
                    .filter(id -> !historyIndex.injectedFaults().contains(id))
                    .count();
            if (missing > 0) {
                reasons.add(missing + " of " + plan.faults().size() + " planned faults were not injected");
            }
        } catch (PlanFormatException e) {
            reasons.add("the plan cannot be read: " + e.getMessage());
        }
    }
}
