package dev.balsa.chaos.check;

/** Detects a poll that starts at or before the last offset of the previous poll. */
final class NonmonotonicPoll extends PollOrderChecker {
    private final Findings findings = new Findings(Anomaly.NONMONOTONIC_POLL);

    NonmonotonicPoll(HistoryIndex historyIndex) {
        super(historyIndex);
    }

    @Override
    void step(Step step) {
        if (step.isInternal()) {
            return;
        }
        findings.countCheck();
        if (step.toOffset() <= step.fromOffset()) {
            findings.add(step.text(), step.fromLine(), step.toLine());
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no reader polled the same partition twice");
    }
}
