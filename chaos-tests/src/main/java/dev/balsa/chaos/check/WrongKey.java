package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import java.util.List;

/** Detects a replica of a compacted partition that lacks the latest value of a key, or holds a deleted key. */
final class WrongKey implements Checker {
    private final Findings findings = new Findings(Anomaly.WRONG_KEY);

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.KeysChecked(String partition, int broker, List<String> wrong)) {
            findings.countCheck();
            wrong.forEach(key -> findings.add(partition + " on broker " + broker + ": " + key, line.number()));
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no compacted partition was read");
    }
}
