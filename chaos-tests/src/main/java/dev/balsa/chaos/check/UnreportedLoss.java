package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import java.util.HashSet;
import java.util.Set;

/**
 * Detects an acknowledged record that was lost in a rollback without a witness, although no health check reported a
 * divergence.
 */
final class UnreportedLoss implements Checker {
    private final HistoryIndex historyIndex;
    private final Set<Long> reportedRollbacks = new HashSet<>();

    UnreportedLoss(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.HealthChecked health && health.reportsDivergence()) {
            historyIndex
                    .rollbacks()
                    .overlapping(line.number(), line.number())
                    .ifPresent(period -> reportedRollbacks.add(period.firstLine()));
        }
    }

    @Override
    public Verdict verdict() {
        Findings findings = new Findings(Anomaly.UNREPORTED_LOSS);
        Records records = historyIndex.records();
        for (int record = 0; record < records.count(); record++) {
            PartitionLog log = historyIndex.logs().get(records.partition(record));
            if (!log.isDrained() || !LostWrite.isAckedAsCommitted(records, record) || records.isInFinalRead(record)) {
                continue;
            }
            RollbackPeriods.Period rollback = historyIndex
                    .rollbacks()
                    .overlapping(records.invokedLine(record), records.completedLine(record))
                    .orElse(null);
            if (rollback == null
                    || historyIndex.allowances().allows(Allowance.LOST_IN_RECOVERY, !rollback.isUnwitnessed())) {
                continue;
            }
            findings.countCheck();
            if (!historyIndex
                    .allowances()
                    .allows(Allowance.LOST_IN_ROLLBACK, reportedRollbacks.contains(rollback.firstLine()))) {
                findings.add(
                        "value " + records.value(record) + " of " + log.name()
                                + " was lost in a rollback, and no health check reported a divergence",
                        rollback.firstLine(),
                        records.completedLine(record),
                        log.drainedLine());
            }
        }
        return findings.verdict("no record was lost in a rollback without a witness");
    }
}
