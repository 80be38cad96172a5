package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Response;
import java.util.HashSet;
import java.util.Set;

/**
 * Detects a polled record that had not been sent to its partition: it is corrupt, belongs to another partition, or was
 * sent later.
 */
final class InventedRecord implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.INVENTED_RECORD);
    private final Set<PartitionOffset> found = new HashSet<>();

    InventedRecord(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Polled polled) {
            for (Response.Batch batch : polled.batches()) {
                for (int i = 0; i < batch.values().length; i++) {
                    check(line, batch.partition(), batch.offsets()[i], batch.values()[i]);
                }
            }
        }
    }

    private void check(HistoryLine line, String partition, long offset, long value) {
        findings.countCheck();
        Records records = historyIndex.records();
        int record = records.ofValue(value);
        String where = " at offset " + offset + " of " + partition;
        if (record == Records.NONE) {
            String what = value == Response.Batch.FOREIGN ? "content" : "value " + value;
            if (found.add(new PartitionOffset(partition, offset))) {
                findings.add(what + where + " was never sent", line.number());
            }
            return;
        }
        String sentTo = historyIndex.logs().get(records.partition(record)).name();
        boolean isHere = sentTo.equals(partition);
        if ((!isHere || records.invokedLine(record) > line.number())
                && found.add(new PartitionOffset(partition, offset))) {
            findings.add(
                    "value " + value + where + (isHere ? " is sent later" : " was sent to " + sentTo),
                    records.invokedLine(record),
                    line.number());
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("nothing was read");
    }
}
