package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;

/** Detects a broker exit that the harness did not cause. */
final class UnexpectedExit implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.UNEXPECTED_EXIT);

    UnexpectedExit(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.BrokerExited exited) {
            findings.countCheck();
            if (!exited.isExpected()) {
                findings.add(
                        "broker " + exited.broker() + " exited unexpectedly with code " + exited.exitCode(),
                        line.number());
            }
        }
    }

    @Override
    public Verdict verdict() {
        // A run without exits also counts as checked.
        for (int broker = 0; broker < historyIndex.header().brokers(); broker++) {
            findings.countCheck();
        }
        return findings.verdict("the history header has no broker count");
    }
}
