package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryRecorder;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Follows the history of a run, to tell whether restored records and offsets are one consistent cut. Thread-safe. */
final class CutLedger implements HistoryRecorder {
    private static final long NEVER = Long.MAX_VALUE;

    private record Acknowledged(String partition, long offset, long timeMs) {}

    private record Slot(String group, String partition) {}

    private static final class Transaction {
        private final List<Request.Send> sends = new ArrayList<>();
        private final Map<Slot, Long> offsets = new LinkedHashMap<>();
        private final long beganMs;
        private long committedMs = NEVER;

        Transaction(long beganMs) {
            this.beganMs = beganMs;
        }

        boolean mayBeTorn(Rollbacks rollbacks) {
            return rollbacks.overlaps(beganMs, committedMs);
        }

        long countIn(Set<Long> values) {
            return values().filter(values::contains).count();
        }

        LongStream values() {
            return sends.stream().flatMapToLong(send -> Arrays.stream(send.values()));
        }
    }

    private final HistoryRecorder history;
    private final LongSupplier nowMs;
    private final Rollbacks rollbacks;
    private final Coverage coverage;
    private final List<Acknowledged> records = new ArrayList<>();
    private final Map<Long, Transaction> transactions = new TreeMap<>();
    private final Map<Slot, List<Acknowledged>> commits = new LinkedHashMap<>();
    private final Set<Slot> committedInRollback = new HashSet<>();
    private final Set<String> groups = new TreeSet<>();

    /** When each offset was first sent to its slot. */
    private final Map<Slot, Map<Long, Long>> sentMs = new HashMap<>();

    private long offsetRetentionMs = NEVER;

    CutLedger(HistoryRecorder history, LongSupplier nowMs, Rollbacks rollbacks, Coverage coverage) {
        this.rollbacks = rollbacks;
        this.history = history;
        this.nowMs = nowMs;
        this.coverage = coverage;
    }

    @Override
    public synchronized long invoked(int process, Request request) {
        switch (request) {
            case Request.Send send
            when send.transaction() != Request.NO_TRANSACTION ->
                transaction(send.transaction()).sends.add(send);
            case Request.SendOffsets(long number, String group, Map<String, Long> offsets) -> {
                onOffsetsSent(group, offsets);
                offsets.forEach(
                        (partition, offset) -> transaction(number).offsets.put(new Slot(group, partition), offset));
            }
            case Request.Commit commit -> {
                onOffsetsSent(commit.group(), commit.offsets());
                if (rollbacks.isActive()) {
                    commit.offsets()
                            .keySet()
                            .forEach(partition -> committedInRollback.add(new Slot(commit.group(), partition)));
                }
            }
            default -> {}
        }
        return history.invoked(process, request);
    }

    private void onOffsetsSent(String group, Map<String, Long> offsets) {
        groups.add(group);
        offsets.forEach((partition, offset) -> sentMs.computeIfAbsent(new Slot(group, partition), _ -> new HashMap<>())
                .putIfAbsent(offset, nowMs.getAsLong()));
    }

    @Override
    public synchronized void succeeded(int process, long operation, Request request, Response response) {
        if (!rollbacks.isActive()) {
            onAcknowledged(request, response, nowMs.getAsLong());
        }
        history.succeeded(process, operation, request, response);
    }

    private void onAcknowledged(Request request, Response response, long timeMs) {
        switch (request) {
            case Request.Send send
            when response instanceof Response.Sent sent && sent.reached() == AckLevel.ALL ->
                Arrays.stream(sent.offsets())
                        .forEach(offset -> records.add(new Acknowledged(send.partition(), offset, timeMs)));
            case Request.EndTransaction end when end.commit() -> transaction(end.transaction()).committedMs = timeMs;
            case Request.Commit commit ->
                commit.offsets()
                        .forEach((partition, offset) -> commits.computeIfAbsent(
                                        new Slot(commit.group(), partition), _ -> new ArrayList<>())
                                .add(new Acknowledged(partition, offset, timeMs)));
            default -> {}
        }
    }

    @Override
    public synchronized void event(HistoryEvent event) {
        if (event instanceof HistoryEvent.Expiry expiry) {
            offsetRetentionMs = expiry.offsetsMs();
        }

        history.event(event);
    }

    private Transaction transaction(long number) {
        return transactions.computeIfAbsent(number, _ -> new Transaction(nowMs.getAsLong()));
    }

    synchronized List<String> groups() {
        return List.copyOf(groups);
    }

    /**
     * Describes the records and transactions that a restored topic lacks.
     *
     * @param topic all its partitions, by their original names
     * @param beganMs a time before the backup began
     */
    synchronized List<String> wrongRecords(Map<String, PartitionContents> topic, long beganMs) {
        List<String> wrong = new ArrayList<>();
        for (Acknowledged record : records) {
            PartitionContents partition = topic.get(record.partition());
            if (partition != null
                    && record.timeMs() < beganMs
                    && !partition.all().containsKey(record.offset())) {
                wrong.add(record.partition() + " lacks offset " + record.offset() + ", acknowledged before the backup");
            }
        }
        Set<Long> visible = values(topic, true);
        Set<Long> hidden = values(topic, false);
        hidden.removeAll(visible);
        transactions.forEach((number, transaction) -> {
            if (transaction.sends.stream().noneMatch(send -> topic.containsKey(send.partition()))) {
                return;
            }
            long shown = transaction.countIn(visible);
            if (shown == transaction.values().count()) {
                coverage.count(Coverage.Event.TRANSACTIONS_RESTORED);
            } else if (coverage.allows(Allowance.TORN_BY_ROLLBACK, shown > 0 && transaction.mayBeTorn(rollbacks))) {
                // The original may have the same parts.
            } else if (shown > 0) {
                wrong.add("transaction " + number + " is torn: " + shown + " of its records are committed");
            } else if (transaction.committedMs < beganMs) {
                wrong.add("transaction " + number + " is missing, although it committed before the backup");
            } else if (transaction.committedMs != NEVER && transaction.countIn(hidden) > 0) {
                coverage.count(Coverage.Event.TRANSACTIONS_CUT);
            }
            transaction.values().forEach(hidden::remove);
        });
        hidden.forEach(value -> wrong.add("record " + value + " is aborted, but belongs to no transaction"));
        return wrong;
    }

    /**
     * As {@link #wrongRecords}, for one group's restored offsets by partition.
     *
     * @param endedMs a time after the backup's cut
     */
    synchronized List<String> wrongOffsets(
            Map<String, PartitionContents> topic, long beganMs, long endedMs, String group, Map<String, Long> offsets) {
        Set<Long> visible = values(topic, true);
        List<String> wrong = new ArrayList<>();
        topic.forEach((partition, contents) -> {
            Slot slot = new Slot(group, partition);
            long lowest = highest(commits.getOrDefault(slot, List.of()), partition, beganMs);
            boolean isBeyondEnd = offsets.getOrDefault(partition, -1L) > contents.end();
            long highest =
                    coverage.allows(Allowance.OFFSET_OF_LOST_RECORD, isBeyondEnd && committedInRollback.contains(slot))
                            ? Long.MAX_VALUE
                            : contents.end();
            List<Transaction> writers = transactions.values().stream()
                    .filter(transaction -> transaction.offsets.containsKey(slot))
                    .toList();
            long mayBeKept = -1;
            for (Transaction transaction : writers) {
                long offset = transaction.offsets.getOrDefault(slot, -1L);
                if (transaction.mayBeTorn(rollbacks)) {
                    mayBeKept = Math.max(mayBeKept, offset);
                } else if (transaction.countIn(visible) > 0) {
                    lowest = Math.max(lowest, offset);
                }
            }
            if (!writers.isEmpty()) {
                highest = Math.min(highest, Math.max(lowest, mayBeKept));
            }
            long found = offsets.getOrDefault(partition, -1L);
            long ageMs = endedMs - sentMs.getOrDefault(slot, Map.of()).getOrDefault(lowest, endedMs);
            boolean hasExpired = found < 0 && lowest >= 0 && ageMs >= offsetRetentionMs;
            if (!coverage.allows(Allowance.OFFSETS_EXPIRED_WHEN_IDLE, hasExpired)
                    && (found < lowest || found > highest)) {
                wrong.add(group + " has offset " + found + " for " + partition + ", not " + lowest + " to " + highest);
            }
        });
        coverage.count(Coverage.Event.OFFSETS_RESTORED, offsets.size());
        return wrong;
    }

    private static long highest(List<Acknowledged> all, String partition, long beforeMs) {
        return all.stream()
                .filter(each -> each.partition().equals(partition) && each.timeMs() < beforeMs)
                .mapToLong(Acknowledged::offset)
                .max()
                .orElse(-1);
    }

    private static Set<Long> values(Map<String, PartitionContents> topic, boolean readCommitted) {
        return topic.values().stream()
                .flatMap(partition -> (readCommitted ? partition.committed() : partition.all()).values().stream())
                .map(PartitionContents::valueOf)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
