package dev.balsa.chaos.check;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects a record stored before another that was already acknowledged as committed when it was sent. Applies across
 * producers and acks levels.
 */
final class NonlinearOrder implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.NONLINEAR_ORDER);
    private final Map<String, Integer> highestAcknowledged = new HashMap<>();

    NonlinearOrder(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Sent sent
                && sent.reached() == AckLevel.ALL
                && operation.request() instanceof Request.Send send) {
            for (long value : send.values()) {
                historyIndex.steps().add(1);
                int record = historyIndex.records().ofValue(value);
                if (historyIndex.records().ackedOffset(record) != Response.NONE) {
                    highestAcknowledged.merge(send.partition(), record, this::higher);
                }
            }
        }
    }

    private int higher(int one, int other) {
        return historyIndex.records().ackedOffset(one) >= historyIndex.records().ackedOffset(other) ? one : other;
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (!(operation.request() instanceof Request.Send send)) {
            return;
        }
        Integer before = highestAcknowledged.get(send.partition());
        if (before == null) {
            return;
        }
        Records records = historyIndex.records();
        for (long value : send.values()) {
            historyIndex.steps().add(1);
            int record = records.ofValue(value);
            if (records.offset(record) == Response.NONE) {
                continue;
            }
            findings.countCheck();
            if (records.offset(record) <= records.ackedOffset(before)) {
                findings.add(
                        "value " + records.value(before) + " was acknowledged at offset "
                                + records.ackedOffset(before) + " of " + send.partition() + " before value " + value
                                + " was sent, which is at " + records.offset(record),
                        records.completedLine(before),
                        line.number(),
                        records.offsetLine(record));
            }
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no send began after another one was acknowledged as committed");
    }
}
