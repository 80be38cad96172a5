package dev.balsa.chaos.check;

/** Detects a record skipped between two polls of a consumer. */
final class PollSkip extends PollOrderChecker {
    private final Findings findings = new Findings(Anomaly.POLL_SKIP);

    PollSkip(HistoryIndex historyIndex) {
        super(historyIndex);
    }

    @Override
    void step(Step step) {
        if (step.isInternal()) {
            return;
        }
        findings.countCheck();
        if (step.skipped() > 0) {
            findings.add(step.text() + " and skipped " + describeSkipped(step), step.fromLine(), step.toLine());
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no reader polled the same partition twice");
    }
}
