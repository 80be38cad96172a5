package dev.balsa.chaos.check;

/**
 * Detects a record acknowledged as committed that lies beyond the end of the final read: the log's tail is lost or
 * unreadable.
 */
final class Unseen implements Checker {
    private final HistoryIndex historyIndex;

    Unseen(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public Verdict verdict() {
        Findings findings = new Findings(Anomaly.UNSEEN);
        Records records = historyIndex.records();
        for (int record = 0; record < records.count(); record++) {
            historyIndex.steps().add(1);
            PartitionLog log = historyIndex.logs().get(records.partition(record));
            if (!log.isDrained()
                    || !LostWrite.isAckedAsCommitted(records, record)
                    || records.completedLine(record) > log.drainedLine()) {
                continue;
            }
            findings.countCheck();
            if (!records.isInFinalRead(record) && !LostWrite.isBeforeFinalReadEnd(records, record, log)) {
                findings.add(
                        "value " + records.value(record) + " was acknowledged, and the final read of " + log.name()
                                + " ended at " + log.drainedEnd() + " without it",
                        records.invokedLine(record),
                        records.completedLine(record),
                        log.drainedLine());
            }
        }
        return findings.verdict("nothing was acknowledged as committed in a partition with a final read");
    }
}
