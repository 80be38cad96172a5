package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;

/** Detects a healthy verdict that was given while the harness observed a partition without redundancy. */
final class FalseHealth implements Checker {
    private final Findings findings = new Findings(Anomaly.FALSE_HEALTH);

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.HealthChecked health && health.isHealthy()) {
            findings.countCheck();
            if (!health.atRisk().isEmpty()) {
                findings.add(
                        "the cluster reported itself healthy, but "
                                + health.atRisk().getFirst(),
                        line.number());
            }
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no health check succeeded");
    }
}
