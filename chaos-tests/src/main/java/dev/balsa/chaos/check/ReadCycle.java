package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Detects transactions that read each other's records in a cycle (Adya's G1c with write-read edges only). Cycles
 * through write-write edges are allowed, because concurrent transactions interleave their records.
 */
final class ReadCycle implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.READ_CYCLE);
    /** For each reading transaction, the line at which it first read from each writing transaction. */
    private final Map<Long, Map<Long, Long>> reads = new LinkedHashMap<>();

    private record Visit(long transaction, Iterator<Long> writers) {}

    ReadCycle(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (!(operation.request() instanceof Request.Poll poll)
                || !poll.readCommitted()
                || poll.transaction() == Request.NO_TRANSACTION
                || !(response instanceof Response.Polled polled)) {
            return;
        }
        for (Response.Batch batch : polled.batches()) {
            for (long value : batch.values()) {
                int record = historyIndex.records().ofValue(value);
                Transaction writer =
                        record == Records.NONE ? null : historyIndex.records().transaction(record);
                // PrematureRead reports a transaction that reads its own records.
                if (writer != null && writer.number() != poll.transaction()) {
                    reads.computeIfAbsent(poll.transaction(), reader -> new LinkedHashMap<>())
                            .putIfAbsent(writer.number(), line.number());
                }
            }
        }
    }

    @Override
    public Verdict verdict() {
        Set<Long> visited = new HashSet<>();
        for (long transaction : reads.keySet()) {
            findings.countCheck();
            if (visited.add(transaction)) {
                search(transaction, visited);
            }
        }
        return findings.verdict("no transaction read a record of another");
    }

    /** Searches depth first, without recursion because a chain of reads can span the history. */
    private void search(long root, Set<Long> visited) {
        Deque<Visit> path = new ArrayDeque<>(List.of(visit(root)));
        Set<Long> onPath = new HashSet<>(Set.of(root));
        while (!path.isEmpty()) {
            historyIndex.steps().add(1);
            if (!path.element().writers().hasNext()) {
                onPath.remove(path.pop().transaction());
                continue;
            }
            long writer = path.element().writers().next();
            if (onPath.contains(writer)) {
                report(path, writer);
            } else if (visited.add(writer)) {
                onPath.add(writer);
                path.push(visit(writer));
            }
        }
    }

    private Visit visit(long transaction) {
        return new Visit(transaction, writers(transaction).keySet().iterator());
    }

    private Map<Long, Long> writers(long transaction) {
        return reads.getOrDefault(transaction, Map.of());
    }

    private void report(Deque<Visit> path, long first) {
        List<Long> cycle = new ArrayList<>();
        List<Long> lines = new ArrayList<>();
        long writer = first;
        for (Visit reader : path) {
            cycle.add(reader.transaction());
            lines.add(writers(reader.transaction()).getOrDefault(writer, 0L));
            writer = reader.transaction();
            if (writer == first) {
                break;
            }
        }
        findings.add(
                "transactions " + cycle.reversed().stream().map(String::valueOf).collect(Collectors.joining(", "))
                        + " each read a record of the next, and the last one of the first",
                lines.stream().mapToLong(Long::longValue).toArray());
    }
}
