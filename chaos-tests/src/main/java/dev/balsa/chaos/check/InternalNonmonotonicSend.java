package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;

/** Detects reordering within one send of an idempotent producer. Interleaving with other records is allowed. */
final class InternalNonmonotonicSend implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.INTERNAL_NONMONOTONIC_SEND);

    InternalNonmonotonicSend(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (!(operation.request() instanceof Request.Send send) || !send.idempotent()) {
            return;
        }
        Records records = historyIndex.records();
        int before = Records.NONE;
        for (long value : send.values()) {
            historyIndex.steps().add(1);
            int record = records.ofValue(value);
            if (records.offset(record) == Response.NONE) {
                continue;
            }
            if (before != Records.NONE) {
                findings.countCheck();
                if (records.offset(record) <= records.offset(before)) {
                    findings.add(
                            "values " + records.value(before) + " and " + value + " were sent in this order and are at "
                                    + records.offset(before) + " and " + records.offset(record) + " of "
                                    + send.partition(),
                            line.number(),
                            records.offsetLine(before),
                            records.offsetLine(record));
                }
            }
            before = record;
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no idempotent call had two records whose offsets are known");
    }
}
