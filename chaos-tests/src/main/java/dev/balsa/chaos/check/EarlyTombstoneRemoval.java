package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import java.util.List;

/** Detects a tombstone that was removed before {@code delete.retention.ms}. */
final class EarlyTombstoneRemoval implements Checker {

    private final Findings findings = new Findings(Anomaly.EARLY_TOMBSTONE_REMOVAL);

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.TombstonesChecked(String partition, List<String> missing)) {

            findings.countCheck();
            missing.forEach(tombstone -> findings.add("a read of " + partition + " lacks " + tombstone, line.number()));
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no compacted partition was read");
    }
}
