package dev.balsa.chaos.check;

/**
 * Detects a polled record missing from the final read. Applies to every acks level, since only committed records are
 * readable.
 */
final class Unread implements Checker {
    private final HistoryIndex historyIndex;

    Unread(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public Verdict verdict() {
        Findings findings = new Findings(Anomaly.UNREAD);
        Records records = historyIndex.records();
        for (int record = 0; record < records.count(); record++) {
            historyIndex.steps().add(1);
            PartitionLog log = historyIndex.logs().get(records.partition(record));
            if (!log.isDrained() || !records.isRead(record) || isAfterFinalRead(records, record, log)) {
                continue;
            }
            findings.countCheck();
            if (!records.isInFinalRead(record)) {
                findings.add(
                        "value " + records.value(record) + " was read at offset " + records.offset(record) + " of "
                                + log.name() + " and is not in the final read",
                        records.readLine(record),
                        log.drainedLine());
            }
        }
        return findings.verdict("nothing was read in a partition with a final read");
    }

    /**
     * Whether the record was appended after the final read fetched the end offset. A send with an unknown outcome may
     * take effect late.
     */
    private boolean isAfterFinalRead(Records records, int record, PartitionLog log) {
        return records.readLine(record) > historyIndex.finalReadLine() && records.offset(record) >= log.drainedEnd();
    }
}
