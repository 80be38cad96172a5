package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/**
 * Detects a record stored at two offsets. Duplicates from non-idempotent retries are counted but allowed, except with
 * acks=0, which never retries, and when a committed read returns two copies of a transaction's record.
 */
final class Duplicate implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.DUPLICATE);
    private final Set<PartitionOffset> copies = new HashSet<>();
    private final Set<PartitionOffset> committedCopies = new HashSet<>();

    Duplicate(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Polled polled) {
            boolean readCommitted = ((Request.Poll) operation.request()).readCommitted();
            polled.batches().forEach(batch -> polled(line, batch, readCommitted));
        } else if (response instanceof Response.Sent && operation.request() instanceof Request.Send send) {
            for (long value : send.values()) {
                int record = historyIndex.records().ofValue(value);
                if (historyIndex.records().hasReliableAckedOffset(record)) {
                    check(line, send.partition(), record, historyIndex.records().ackedOffset(record));
                }
            }
        }
    }

    private void polled(HistoryLine line, Response.Batch batch, boolean readCommitted) {
        for (int i = 0; i < batch.values().length; i++) {
            int record = historyIndex.records().ofValue(batch.values()[i]);
            if (record == Records.NONE) {
                continue;
            }
            if (readCommitted && historyIndex.records().transaction(record) != null) {
                checkVisible(line, batch.partition(), record, batch.offsets()[i]);
            } else {
                check(line, batch.partition(), record, batch.offsets()[i]);
            }
        }
    }

    private void checkVisible(HistoryLine line, String partition, int record, long offset) {
        Records records = historyIndex.records();
        findings.countCheck();
        long other = records.visibleOffset(record);
        boolean mayBeRepeated =
                historyIndex.rollbacks().mayHaveTorn(Objects.requireNonNull(records.transaction(record)));
        if (other != offset
                && committedCopies.add(new PartitionOffset(partition, offset))
                && !historyIndex.allowances().allows(Allowance.TORN_BY_ROLLBACK, mayBeRepeated)
                && !historyIndex.expiries().allowsSecondCommit(records.value(record), line)) {
            findings.add(
                    "value " + records.value(record) + " is committed at offsets " + other + " and " + offset + " of "
                            + partition,
                    records.completedLine(record),
                    line.number());
        }
    }

    private void check(HistoryLine line, String partition, int record, long offset) {
        Records records = historyIndex.records();
        findings.countCheck();
        long other = records.offset(record);
        boolean isHere =
                historyIndex.logs().get(records.partition(record)).name().equals(partition);
        if (other == offset
                || other == Response.NONE
                || !isHere
                || !copies.add(new PartitionOffset(partition, offset))) {
            return;
        }
        if (!records.isIdempotent(record) && records.acks(record) != AckLevel.NONE) {
            historyIndex.allowances().count(Allowance.DUPLICATE_WITHOUT_IDEMPOTENCE);
            return;
        }
        if (records.isIdempotent(record) && historyIndex.expiries().allowsDuplicate(records.value(record), line)) {
            return;
        }
        findings.add(
                "value " + records.value(record) + " is at offsets " + other + " and " + offset + " of " + partition,
                records.offsetLine(record),
                line.number());
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no offset of a record is known");
    }
}
