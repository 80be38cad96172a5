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
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Detects a last stable offset that stays before a committed record for longer than the transaction timeout plus 5 s.
 * Time counts only while the cluster is healthy: from the {@code healed} phase, or from the recovery limit after a
 * fault.
 */
final class HangingTransaction implements Checker {
    private static final long GRACE_MS = 5_000;

    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.HANGING_TRANSACTION);
    private final int maxTimeoutMs;
    /** For each partition, the line that first showed the log to have reached an end offset. */
    private final Map<String, NavigableMap<Long, Moment>> ends = new HashMap<>();

    private final Set<Integer> activeFaults = new HashSet<>();
    private final Set<PartitionOffset> reported = new HashSet<>();
    private Moment healthySince = new Moment(0, 0);

    private record Moment(long timeNs, long line) {}

    HangingTransaction(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
        this.maxTimeoutMs = historyIndex.transactions().all().stream()
                .mapToInt(Transaction::timeoutMs)
                .max()
                .orElse(0);
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.Fault fault && !fault.name().equals(FaultKind.CRASH_CLIENT.text())) {
            if (fault.phase() == HistoryEvent.FaultPhase.BEGIN) {
                activeFaults.add(fault.id());
            } else {
                activeFaults.remove(fault.id());
            }
            long recoveryNs =
                    TimeUnit.MILLISECONDS.toNanos(historyIndex.header().limits().recoveryMs());
            healthySince = new Moment(line.timeNs() + recoveryNs, line.number());
        } else if (event instanceof HistoryEvent.PhaseBegan(Phase phase) && phase == Phase.HEALED) {
            activeFaults.clear();
            healthySince = new Moment(line.timeNs(), line.number());
        }
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (historyIndex.transactions().all().isEmpty()) {
            return;
        }
        if (operation.request() instanceof Request.Send send
                && response instanceof Response.Sent sent
                && sent.reached() == AckLevel.ALL
                && sent.offsets().length > 0) {
            reached(line, send.partition(), sent.offsets()[sent.offsets().length - 1] + 1);
        } else if (response instanceof Response.EndOffset(long offset)) {
            if (operation.request() instanceof Request.Stable(String partition)) {
                check(line, operation, partition, offset);
            } else if (operation.request() instanceof Request.End(String partition)) {
                reached(line, partition, offset);
            }
        }
    }

    private NavigableMap<Long, Moment> endsOf(String partition) {
        return ends.computeIfAbsent(partition, name -> new TreeMap<>());
    }

    private void reached(HistoryLine line, String partition, long end) {
        NavigableMap<Long, Moment> known = endsOf(partition);
        if (known.isEmpty() || known.lastKey() < end) {
            known.put(end, new Moment(line.timeNs(), line.number()));
        }
    }

    private void check(HistoryLine line, Operation operation, String partition, long stableOffset) {
        NavigableMap<Long, Moment> known = endsOf(partition);
        known.headMap(stableOffset, true).clear();
        if (!activeFaults.isEmpty()) {
            return;
        }
        findings.countCheck();
        if (known.isEmpty()) {
            return;
        }
        Moment written = known.firstEntry().getValue();
        long openMs = TimeUnit.NANOSECONDS.toMillis(
                operation.invokedNs() - Math.max(written.timeNs(), healthySince.timeNs()));
        int record = historyIndex.log(partition).recordAt(stableOffset);
        Transaction holder = record == Records.NONE || record == HistoryIndex.INVENTED
                ? null
                : historyIndex.records().transaction(record);
        long limitMs = (holder == null ? maxTimeoutMs : holder.timeoutMs()) + GRACE_MS;
        if (openMs > limitMs && reported.add(new PartitionOffset(partition, stableOffset))) {
            findings.add(
                    (holder == null ? "a transaction" : holder.toString()) + " held the last stable offset of "
                            + partition + " at " + stableOffset + " for " + openMs + " ms without a fault, and "
                            + limitMs + " ms are allowed",
                    written.line(),
                    healthySince.line(),
                    operation.line(),
                    line.number());
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no last stable offset was requested from a healthy cluster with transactions");
    }
}
