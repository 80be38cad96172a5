package dev.balsa.chaos.check;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects a {@code LEADER} fetch that misses an acknowledged record, although it began more than an election timeout
 * after the election of the leader that acknowledged it. If the history lacks that election, the time counts from the
 * acknowledgement.
 */
final class StaleLeaderFetch implements Checker {
    /** The default, which every run that records such fetches uses. */
    private static final long ELECTION_TIMEOUT_MS = 1_000;

    /** @param dueNs the time from which every fetch must cover it */
    private record Acknowledged(long end, long dueNs, long line) {}

    private static final class Partition {
        final Deque<Acknowledged> recent = new ArrayDeque<>();
        long term = Long.MIN_VALUE;
        long electedNs;

        @Nullable
        Acknowledged highestDue;

        void advanceTo(long timeNs) {
            while (!recent.isEmpty() && recent.element().dueNs() < timeNs) {
                Acknowledged due = recent.remove();
                highestDue = highestDue == null || due.end() > highestDue.end() ? due : highestDue;
            }
        }
    }

    private final Findings findings = new Findings(Anomaly.STALE_LEADER_FETCH);
    private final Map<String, Partition> partitions = new HashMap<>();
    private final Map<Long, Acknowledged> dueAtInvocation = new HashMap<>();

    private Partition partition(String name) {
        return partitions.computeIfAbsent(name, _ -> new Partition());
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.Elected elected) {
            Partition partition = partition(elected.partition());
            partition.term = elected.term();
            partition.electedNs = line.timeNs();
        }
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Watermark(String name)) {
            Partition partition = partition(name);
            partition.advanceTo(line.timeNs());
            if (partition.highestDue != null) {
                dueAtInvocation.put(operation.number(), partition.highestDue);
            }
        }
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (operation.request() instanceof Request.Send send
                && response instanceof Response.Sent sent
                && sent.reached() == AckLevel.ALL
                && sent.offsets().length > 0) {
            Partition partition = partition(send.partition());
            long sinceNs = sent.term() == partition.term ? partition.electedNs : line.timeNs();
            partition.recent.add(new Acknowledged(
                    sent.offsets()[sent.offsets().length - 1] + 1,
                    sinceNs + TimeUnit.MILLISECONDS.toNanos(ELECTION_TIMEOUT_MS),
                    line.number()));
            partition.advanceTo(line.timeNs());
        } else if (operation.request() instanceof Request.Watermark(String name)
                && response instanceof Response.EndOffset(long highWatermark)) {
            check(line, operation, name, highWatermark);
        }
    }

    private void check(HistoryLine line, Operation operation, String partition, long highWatermark) {
        Acknowledged due = dueAtInvocation.remove(operation.number());
        if (due == null) {
            return;
        }
        findings.countCheck();
        if (highWatermark < due.end()) {
            findings.add(
                    "a LEADER fetch of " + partition + " ended at " + highWatermark
                            + ", although a leader of more than " + ELECTION_TIMEOUT_MS + " ms had acknowledged offset "
                            + (due.end() - 1),
                    due.line(),
                    operation.line(),
                    line.number());
        }
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        dueAtInvocation.remove(operation.number());
    }

    @Override
    public void onUnknown(HistoryLine line, Operation operation) {
        dueAtInvocation.remove(operation.number());
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no leader was asked for its high watermark after an acknowledgement");
    }
}
