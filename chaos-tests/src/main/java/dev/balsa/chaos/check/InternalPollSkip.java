package dev.balsa.chaos.check;

/** Detects a skipped record within one poll. */
final class InternalPollSkip extends PollOrderChecker {
    private final Findings findings = new Findings(Anomaly.INTERNAL_POLL_SKIP);

    InternalPollSkip(HistoryIndex historyIndex) {
        super(historyIndex);
    }

    @Override
    void step(Step step) {
        if (!step.isInternal()) {
            return;
        }
        findings.countCheck();
        if (step.skipped() > 0) {
            findings.add(
                    step.text() + " within one poll and skipped " + describeSkipped(step),
                    step.fromLine(),
                    step.toLine());
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no poll returned two records of a partition");
    }
}
