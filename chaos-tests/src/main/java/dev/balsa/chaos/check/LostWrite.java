package dev.balsa.chaos.check;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Response;

/** Detects a record acknowledged as committed that is missing although the final read passed its offset. */
final class LostWrite implements Checker {
    private final HistoryIndex historyIndex;

    LostWrite(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public Verdict verdict() {
        Findings findings = new Findings(Anomaly.LOST_WRITE);
        Records records = historyIndex.records();
        for (int record = 0; record < records.count(); record++) {
            historyIndex.steps().add(1);
            PartitionLog log = historyIndex.logs().get(records.partition(record));
            if (!log.isDrained() || !isAckedAsCommitted(records, record)) {
                continue;
            }
            findings.countCheck();
            if (!records.isInFinalRead(record) && isBeforeFinalReadEnd(records, record, log)) {
                findings.add(
                        "value " + records.value(record) + " was acknowledged at offset "
                                + records.ackedOffset(record) + " of " + log.name()
                                + " and is not in the final read, which ended at " + log.drainedEnd(),
                        records.invokedLine(record),
                        records.completedLine(record),
                        log.drainedLine());
            }
        }
        return findings.verdict("nothing was acknowledged as committed in a partition with a final read");
    }

    static boolean isAckedAsCommitted(Records records, int record) {
        return records.isAcknowledged(record) && records.reached(record) == AckLevel.ALL;
    }

    static boolean isBeforeFinalReadEnd(Records records, int record, PartitionLog log) {
        long offset = records.ackedOffset(record);
        return offset != Response.NONE && offset < log.drainedEnd();
    }
}
