package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.plan.OperatorScript.Step;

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
    void onUncheckedBatch(Coverage allowances) {
        allowances.count(Allowance.POLL_DURING_SEEK);
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no reader polled the same partition twice");
    }
}
