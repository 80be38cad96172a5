package dev.balsa.chaos.check;

/** Detects a repeated or decreasing offset within one poll. */
final class InternalNonmonotonicPoll extends PollOrderChecker {
    private final Findings findings = new Findings(Anomaly.INTERNAL_NONMONOTONIC_POLL);

    InternalNonmonotonicPoll(HistoryIndex historyIndex) {
        super(historyIndex);
    }

    @Override
    void step(Step step) {
        if (!step.isInternal()) {
            return;
        }
        findings.countCheck();
        if (step.toOffset() <= step.fromOffset()) {
            findings.add(step.text() + " within one poll", step.fromLine(), step.toLine());
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no poll returned two records of a partition");
    }
}
