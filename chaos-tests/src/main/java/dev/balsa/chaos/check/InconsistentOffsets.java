package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashSet;
import java.util.Set;

/** Detects two different records at one offset, in polls or acknowledgements. */
final class InconsistentOffsets implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.INCONSISTENT_OFFSETS);
    private final Set<PartitionOffset> found = new HashSet<>();

    InconsistentOffsets(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Polled polled) {
            for (Response.Batch batch : polled.batches()) {
                for (int i = 0; i < batch.values().length; i++) {
                    check(
                            line,
                            batch.partition(),
                            historyIndex.records().ofValue(batch.values()[i]),
                            batch.offsets()[i]);
                }
            }
        } else if (response instanceof Response.Sent && operation.request() instanceof Request.Send send) {
            for (long value : send.values()) {
                int record = historyIndex.records().ofValue(value);
                if (historyIndex.records().hasReliableAckedOffset(record)) {
                    check(line, send.partition(), record, historyIndex.records().ackedOffset(record));
                }
            }
        }
    }

    private void check(HistoryLine line, String partition, int record, long offset) {
        Records records = historyIndex.records();
        findings.countCheck();
        int other = historyIndex.log(partition).recordAt(offset);
        // InventedRecord reports records that were never sent.
        if (record == Records.NONE || other == HistoryIndex.INVENTED || other == record) {
            return;
        }
        if (found.add(new PartitionOffset(partition, offset))) {
            findings.add(
                    "offset " + offset + " of " + partition + " is value " + records.value(other) + " and value "
                            + records.value(record),
                    records.offset(other) == offset ? records.offsetLine(other) : records.completedLine(other),
                    line.number());
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no offset of a record is known");
    }
}
