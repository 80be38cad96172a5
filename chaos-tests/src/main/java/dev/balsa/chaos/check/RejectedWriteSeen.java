package dev.balsa.chaos.check;

/** Detects a record that was read although its send was definitely rejected. */
final class RejectedWriteSeen implements Checker {
    private final HistoryIndex historyIndex;

    RejectedWriteSeen(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public Verdict verdict() {
        Findings findings = new Findings(Anomaly.REJECTED_WRITE_SEEN);
        Records records = historyIndex.records();
        for (int record = 0; record < records.count(); record++) {
            historyIndex.steps().add(1);
            if (!records.isRejected(record)) {
                continue;
            }
            findings.countCheck();
            if (records.isRead(record)) {
                findings.add(
                        "value " + records.value(record) + " was rejected but is at offset " + records.offset(record)
                                + " of "
                                + historyIndex
                                        .logs()
                                        .get(records.partition(record))
                                        .name(),
                        records.invokedLine(record),
                        records.completedLine(record),
                        records.readLine(record));
            }
        }
        return findings.verdict("no send was rejected");
    }
}
