package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.AckLevel;

/** Detects an acks=1 record missing from the final read, although the leader neither changed nor lost data. */
final class LostLeaderWrite implements Checker {
    private final HistoryIndex historyIndex;

    LostLeaderWrite(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public Verdict verdict() {
        Findings findings = new Findings(Anomaly.LOST_LEADER_WRITE);
        if (!historyIndex.header().recordsElections()) {
            return findings.verdict("the history does not record elections");
        }
        Records records = historyIndex.records();
        for (int record = 0; record < records.count(); record++) {
            historyIndex.steps().add(1);
            PartitionLog log = historyIndex.logs().get(records.partition(record));
            if (!log.isDrained() || !records.isAcknowledged(record) || records.reached(record) != AckLevel.LEADER) {
                continue;
            }
            findings.countCheck();
            if (records.isInFinalRead(record)) {
                continue;
            }
            if (isLossAllowed(records, record, log)) {
                historyIndex.allowances().count(Allowance.LOST_WITH_LEADER);
                continue;
            }
            findings.add(
                    "value " + records.value(record) + " was acknowledged with acks=1 and is not in the final read of "
                            + log.name() + ", and no other broker was elected",
                    records.invokedLine(record),
                    records.completedLine(record),
                    log.drainedLine());
        }
        return findings.verdict("nothing was acknowledged with acks=1");
    }

    /** Whether the leader changed or lost data; only its disk had to store the record. */
    private boolean isLossAllowed(Records records, int record, PartitionLog log) {
        long term = records.term(record);
        return historyIndex.elections().leaderChangedAfter(log.name(), term)
                || historyIndex
                        .dataLossFaults()
                        .affected(historyIndex.elections().leader(log.name(), term), records.invokedLine(record));
    }
}
