package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Detects a tombstone that was removed before {@code delete.retention.ms}. */
final class EarlyTombstoneRemoval implements Checker {
    private final Coverage allowances;
    private final Findings findings = new Findings(Anomaly.EARLY_TOMBSTONE_REMOVAL);

    /** The brokers whose clocks have jumped or drifted. One of them cannot move the cluster time. */
    private final Set<Integer> wrongClocks = new HashSet<>();

    private final int brokers;

    EarlyTombstoneRemoval(HistoryIndex historyIndex) {
        this.allowances = historyIndex.allowances();
        this.brokers = historyIndex.header().brokers();
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.Fault fault && fault.name().startsWith("clock-")) {
            wrongClocks.addAll(fault.brokers());
        } else if (event instanceof HistoryEvent.TombstonesChecked(String partition, List<String> missing)) {
            if (wrongClocks.size() >= Math.min(2, Math.ceilDiv(brokers, 2)) && !wrongClocks.isEmpty()) {
                allowances.count(Allowance.EXPIRY_BY_WRONG_MAJORITY, missing.size());
                return;
            }
            findings.countCheck();
            missing.forEach(tombstone -> findings.add("a read of " + partition + " lacks " + tombstone, line.number()));
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no compacted partition was read");
    }
}
