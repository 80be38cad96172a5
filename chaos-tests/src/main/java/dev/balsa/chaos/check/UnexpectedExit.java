package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.plan.FaultKind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Detects a broker exit or a replica's halt that no fault explains, even if the replica has recovered since. */
final class UnexpectedExit implements Checker {
    private static final Set<String> DISK_ERRORS = Set.of(
            FaultKind.DISK_ERROR.text(),
            FaultKind.SYNC_ERROR.text(),
            FaultKind.POWER_CUT.text(),
            FaultKind.LYING_SYNC.text());

    /** A replica halts after several failed reads, and its log line reaches the history later still. */
    private static final long LATE_HALT_NS = TimeUnit.SECONDS.toNanos(5);

    /** @param untilNs {@link Long#MAX_VALUE} until the fault is healed */
    private record DiskError(List<Integer> brokers, long untilNs) {}

    private final Map<Integer, DiskError> diskErrors = new HashMap<>();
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
        } else if (event instanceof HistoryEvent.Fault fault && DISK_ERRORS.contains(fault.name())) {
            long untilNs = fault.phase() == FaultPhase.BEGIN ? Long.MAX_VALUE : line.timeNs() + LATE_HALT_NS;
            diskErrors.put(fault.id(), new DiskError(fault.brokers(), untilNs));
        } else if (event instanceof HistoryEvent.ReplicaHalted(int broker, String partition, String reason)) {
            findings.countCheck();
            if (diskErrors.values().stream()
                    .noneMatch(error -> error.brokers().contains(broker) && line.timeNs() <= error.untilNs())) {
                findings.add(
                        "the replica of " + partition + " on broker " + broker + " halted without a disk error: "
                                + reason,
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
