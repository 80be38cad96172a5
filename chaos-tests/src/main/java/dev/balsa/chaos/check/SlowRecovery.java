package dev.balsa.chaos.check;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.plan.FaultKind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects a partition that took too long to acknowledge a send after all faults were healed. Time counts from the
 * healing, or from the next send if none was in flight.
 *
 * <p>The sends of a crashed client never complete, and the history does not say which client crashed. A send that was
 * in flight during a client crash therefore counts only if it completes.
 */
final class SlowRecovery implements Checker {
    private static final long NS_PER_MS = 1_000_000;

    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.SLOW_RECOVERY);
    private final Map<Long, Request.Send> inFlight = new HashMap<>();
    private final Set<Long> possiblyAbandoned = new HashSet<>();
    private final Map<String, HistoryLine> waitingSince = new TreeMap<>();
    private final Map<String, HistoryLine> firstAcknowledgements = new HashMap<>();
    private @Nullable HistoryLine healed;

    SlowRecovery(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.Fault fault
                && FaultKind.ofText(fault.name())
                        .filter(FaultKind::crashesClients)
                        .isPresent()) {
            possiblyAbandoned.addAll(inFlight.keySet());
        } else if (event instanceof HistoryEvent.PhaseBegan(Phase phase) && phase == Phase.HEALED) {
            healed = line;
            inFlight.forEach((number, send) -> {
                if (!possiblyAbandoned.contains(number)) {
                    waitSince(send, line);
                }
            });
        }
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Send send && send.acks() != AckLevel.NONE) {
            inFlight.put(operation.number(), send);
            if (healed != null) {
                waitSince(send, line);
            }
        }
    }

    private void waitSince(Request.Send send, HistoryLine line) {
        waitingSince.merge(send.partition(), line, (one, other) -> one.number() <= other.number() ? one : other);
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        Request.Send send = complete(operation);
        if (send != null && healed != null) {
            firstAcknowledgements.putIfAbsent(send.partition(), line);
        }
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        complete(operation);
    }

    @Override
    public void onUnknown(HistoryLine line, Operation operation) {
        complete(operation);
    }

    private Request.@Nullable Send complete(Operation operation) {
        Request.Send send = inFlight.remove(operation.number());
        if (send != null && possiblyAbandoned.remove(operation.number()) && healed != null) {
            waitSince(send, healed);
        }
        return send;
    }

    @Override
    public Verdict verdict() {
        if (healed != null) {
            long healedLine = healed.number();
            waitingSince.forEach((partition, since) -> check(partition, healedLine, since));
        }
        return findings.verdict("nothing was sent after all faults were healed");
    }

    private void check(String partition, long healedLine, HistoryLine since) {
        findings.countCheck();
        HistoryLine until = firstAcknowledgements.get(partition);
        long tookMs = ((until == null ? historyIndex.endNs() : until.timeNs()) - since.timeNs()) / NS_PER_MS;
        int limitMs = historyIndex.header().limits().recoveryMs();
        if (tookMs > limitMs) {
            findings.add(
                    partition + " acknowledged nothing for " + tookMs + " ms after all faults were healed, "
                            + (until == null ? "until the end, " : "") + "and " + limitMs + " ms are allowed",
                    healedLine,
                    since.number(),
                    until == null ? 0 : until.number());
        }
    }
}
