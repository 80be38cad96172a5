package dev.balsa.chaos.check;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Detects a partition that took too long to acknowledge a send after all faults were healed. Time counts from the
 * healing, or from the next send if none was in flight.
 */
final class SlowRecovery implements Checker {
    private static final long NS_PER_MS = 1_000_000;

    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.SLOW_RECOVERY);
    private final Map<Long, Request.Send> inFlight = new HashMap<>();
    private final Map<String, Wait> waits = new TreeMap<>();
    private long healedLine;

    SlowRecovery(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    private static final class Wait {
        private final long sinceNs;
        private final long sinceLine;
        private boolean isOver;

        Wait(HistoryLine since) {
            this.sinceNs = since.timeNs();
            this.sinceLine = since.number();
        }
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.PhaseBegan(Phase phase)) {
            switch (phase) {
                case HEALED -> {
                    healedLine = line.number();
                    inFlight.values().forEach(send -> waits.putIfAbsent(send.partition(), new Wait(line)));
                }
                case QUIET, FAULTS, FINAL_READ, END -> {}
            }
        }
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Send send && send.acks() != AckLevel.NONE) {
            inFlight.put(operation.number(), send);
            if (healedLine > 0) {
                waits.putIfAbsent(send.partition(), new Wait(line));
            }
        }
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        Request.Send send = inFlight.remove(operation.number());
        Wait wait = send == null ? null : waits.get(send.partition());
        if (send != null && wait != null && !wait.isOver) {
            wait.isOver = true;
            check(send.partition(), wait, line.timeNs(), line.number(), "");
        }
    }

    private void check(String partition, Wait wait, long untilNs, long untilLine, String how) {
        findings.countCheck();
        long tookMs = (untilNs - wait.sinceNs) / NS_PER_MS;
        int limitMs = historyIndex.header().limits().recoveryMs();
        if (tookMs > limitMs) {
            findings.add(
                    partition + " acknowledged nothing for " + tookMs + " ms after all faults were healed, " + how
                            + "and " + limitMs + " ms are allowed",
                    healedLine,
                    wait.sinceLine,
                    untilLine);
        }
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        inFlight.remove(operation.number());
    }

    @Override
    public void onUnknown(HistoryLine line, Operation operation) {
        inFlight.remove(operation.number());
    }

    @Override
    public Verdict verdict() {
        waits.forEach((partition, wait) -> {
            if (!wait.isOver) {
                check(partition, wait, historyIndex.endNs(), 0, "until the end, ");
            }
        });
        return findings.verdict("nothing was sent after all faults were healed");
    }
}
