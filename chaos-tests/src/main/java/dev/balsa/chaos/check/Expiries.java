package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tells what was idle for long enough to expire, according to the history's {@code expiry} events. Without one, nothing
 * expires and nothing is indexed.
 */
final class Expiries {
    /** A successful write, which renewed its producer or transactional id between these times. */
    private record Use(long invokedNs, long completedNs) {}

    /** @param owner the transactional id, or else the process and partition */
    private record Origin(String owner, long invokedNs, boolean isRepeatable) {}

    private record Position(String group, String partition, long offset) {}

    private final Coverage allowances;
    private final NavigableMap<Long, HistoryEvent.Expiry> byLine = new TreeMap<>();
    private final Map<String, List<Use>> uses = new HashMap<>();
    private final Map<Long, Origin> transactions = new HashMap<>();
    private final Map<Long, Origin> values = new HashMap<>();
    private final Map<Position, Origin> firstCommits = new HashMap<>();

    Expiries(Coverage allowances) {
        this.allowances = allowances;
    }

    void add(HistoryLine line, HistoryEvent.Expiry expiry) {
        byLine.put(line.number(), expiry);
    }

    void began(HistoryLine line, HistoryEvent.Began began) {
        if (!byLine.isEmpty()) {
            transactions.put(began.transaction(), new Origin(began.transactionalId(), line.timeNs(), false));
        }
    }

    void invoked(Operation operation) {
        if (byLine.isEmpty()) {
            return;
        }
        switch (operation.request()) {
            case Request.Send send -> {
                // Only WriteTransaction sends records without idempotence, and only it can begin a transaction again.
                Origin transaction = transactions.computeIfPresent(
                        send.transaction(),
                        (_, began) -> new Origin(began.owner(), began.invokedNs(), !send.idempotent()));
                Origin origin = transaction == null
                        ? new Origin(producer(operation, send), operation.invokedNs(), true)
                        : transaction;
                Arrays.stream(send.values()).forEach(value -> values.put(value, origin));
            }
            case Request.Commit commit ->
                committing(commit.group(), commit.offsets(), new Origin("", operation.invokedNs(), false));
            case Request.SendOffsets(long number, String group, Map<String, Long> offsets) ->
                committing(
                        group,
                        offsets,
                        transactions.getOrDefault(number, new Origin("", operation.invokedNs(), false)));
            default -> {}
        }
    }

    private void committing(String group, Map<String, Long> offsets, Origin origin) {
        offsets.forEach(
                (partition, offset) -> firstCommits.putIfAbsent(new Position(group, partition, offset), origin));
    }

    void succeeded(HistoryLine line, Operation operation) {
        if (!byLine.isEmpty() && operation.request() instanceof Request.Send send) {
            Origin transaction = transactions.get(send.transaction());
            uses.computeIfAbsent(
                            transaction == null ? producer(operation, send) : transaction.owner(),
                            _ -> new ArrayList<>())
                    .add(new Use(operation.invokedNs(), line.timeNs()));
        }
    }

    private static String producer(Operation operation, Request.Send send) {
        return operation.process() + "/" + send.partition();
    }

    /** Accepts a second copy of an idempotent record, if its producer may have expired since the first attempt. */
    boolean allowsDuplicate(long value, HistoryLine line) {
        return allowances.allows(
                Allowance.DUPLICATE_AFTER_EXPIRY, wasIdle(values.get(value), line, HistoryEvent.Expiry::producerMs));
    }

    /** Accepts a second commit of the WriteTransaction with this record, if its id may have expired in between. */
    boolean allowsSecondCommit(long value, HistoryLine line) {
        return allowsSecondCommit(values.get(value), line);
    }

    private boolean allowsSecondCommit(@Nullable Origin origin, HistoryLine line) {
        return allowances.allows(
                Allowance.COMMIT_REPEATED_AFTER_EXPIRY, wasIdle(origin, line, HistoryEvent.Expiry::transactionalIdMs));
    }

    /** Accepts that a group has no offset in place of an old one, or that of a WriteTransaction that ran again. */
    boolean allowsOffset(String group, String partition, long committed, long found, HistoryLine line) {
        if (found != Response.NONE) {
            return allowsSecondCommit(firstCommits.get(new Position(group, partition, found)), line);
        }
        Origin commit = firstCommits.get(new Position(group, partition, committed));
        return allowances.allows(
                Allowance.OFFSETS_EXPIRED_WHEN_IDLE,
                commit != null && line.timeNs() - commit.invokedNs() >= expiryNs(line, HistoryEvent.Expiry::offsetsMs));
    }

    /** Whether the owner of a repeatable request has had a long enough pause between that request and this line. */
    private boolean wasIdle(@Nullable Origin origin, HistoryLine line, ToLongFunction<HistoryEvent.Expiry> option) {
        if (origin == null || !origin.isRepeatable()) {
            return false;
        }
        long expiryNs = expiryNs(line, option);
        long usedNs = origin.invokedNs();
        for (Use use : uses.getOrDefault(origin.owner(), List.of())) {
            if (use.completedNs() < line.timeNs() && use.completedNs() - usedNs < expiryNs) {
                usedNs = Math.max(usedNs, use.invokedNs());
            }
        }
        return line.timeNs() - usedNs >= expiryNs;
    }

    private long expiryNs(HistoryLine line, ToLongFunction<HistoryEvent.Expiry> option) {
        Map.Entry<Long, HistoryEvent.Expiry> latest = byLine.floorEntry(line.number());
        return latest == null ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(option.applyAsLong(latest.getValue()));
    }
}
