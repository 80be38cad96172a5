package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryHeader;
import java.util.List;

/**
 * The result of checking a history.
 *
 * @param voidReasons reasons why the run is inconclusive; empty for a valid run
 * @param verdicts one per {@link Anomaly}, in declaration order
 * @param steps units of work that the check took
 */
public record CheckResult(
        HistoryHeader header,
        Outcome outcome,
        List<String> voidReasons,
        List<Verdict> verdicts,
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
     * Returns the number of acknowledged records lost in rollbacks without a witness, provided that every such loss was
     * reported.
     */
    public long reportedLosses() {
        return verdicts.stream()
                .filter(verdict -> verdict.anomaly() == Anomaly.UNREPORTED_LOSS)
                .mapToLong(verdict -> verdict instanceof Verdict.Absent held ? held.checked() : 0)
                .sum();
    }

    public List<Verdict.Found> found() {
        return verdicts.stream()
                .filter(Verdict.Found.class::isInstance)
                .map(Verdict.Found.class::cast)
                .toList();
    }
}
