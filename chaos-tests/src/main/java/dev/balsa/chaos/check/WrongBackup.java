package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import java.util.List;

/** Detects a backup that does not verify, or whose restore is not a consistent cut of the original. */
final class WrongBackup implements Checker {
    private final Findings findings = new Findings(Anomaly.WRONG_BACKUP);

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.BackupChecked(String backup, String subject, List<String> wrong)) {
            findings.countCheck();
            wrong.forEach(what -> findings.add("backup " + backup + ", " + subject + ": " + what, line.number()));
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no backup was verified or restored");
    }
}
