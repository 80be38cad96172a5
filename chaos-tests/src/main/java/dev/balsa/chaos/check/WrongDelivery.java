package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import java.util.List;

/** Detects a queue that loses a record, or breaks the rules for locks, delivery counts, delays or key order. */
final class WrongDelivery implements Checker {
    private final Findings findings = new Findings(Anomaly.WRONG_DELIVERY);

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.QueueChecked(String group, List<String> wrong)) {
            findings.countCheck();
            wrong.forEach(what -> findings.add("group " + group + ", " + what, line.number()));
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no queue was consumed");
    }
}
