package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryHeader;
import java.util.List;

/**
 * The result of checking a history.
 *
 * @param voidReasons reasons why the run is inconclusive; empty for a valid run
 * @param verdicts one per {@link Anomaly}, in declaration order
 * @param allowances counts the exceptions that the checkers have accepted
 * @param steps units of work that the check took
 */
public record CheckResult(
        HistoryHeader header,
        Outcome outcome,
        List<String> voidReasons,
        List<Verdict> verdicts,
        Coverage allowances,
        RunStatistics statistics,
        List<FaultInterval> faults,
        List<Unavailability> unavailability,
        Timeline timeline,
        long steps) {

    public enum Outcome {
        /** The run was valid and showed no anomaly. */
        PASSED,
        /** An anomaly was found, whether or not the run was valid. */
        FAILED,
        /** No anomaly was found, but the run is inconclusive. Counts as failed. */
        VOID
    }

    /**
     * Returns the number of acknowledged records that rollbacks without a witness have lost and health has reported.
     */
    public long reportedLosses() {
        return allowances.get(Allowance.LOST_IN_ROLLBACK);
    }

    public List<Verdict.Found> found() {
        return verdicts.stream()
                .filter(Verdict.Found.class::isInstance)
                .map(Verdict.Found.class::cast)
                .toList();
    }
}
