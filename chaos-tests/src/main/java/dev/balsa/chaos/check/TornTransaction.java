package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/**
 * Detects a committed transaction with a record that the final read with read_committed lacks, or with an offset that a
 * later stable fetch does not reflect. Also detects a transaction that both committed and aborted.
 */
final class TornTransaction implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.TORN_TRANSACTION);
    private final Set<Long> reported = new HashSet<>();
    /** Committed transactions whose offsets are not yet in {@link #floors}. */
    private final Queue<Transaction> upcoming =
            new PriorityQueue<>(Comparator.comparingLong(Transaction::committedLine));
    /** The highest offset of a transaction known to be committed, by group and partition. */
    private final Map<String, Map<String, Floor>> floors = new HashMap<>();

    private final Map<Long, Map<String, Floor>> floorsAtInvocation = new HashMap<>();
    private final Set<String> resetGroups = new HashSet<>();

    private record Floor(long offset, Transaction transaction) {
        Floor max(Floor other) {
            return other.offset > offset ? other : this;
        }
    }

    TornTransaction(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
        historyIndex.transactions().all().stream()
                .filter(Transaction::isCommitted)
                .forEach(upcoming::add);
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Commit commit && commit.isReset()) {
            resetGroups.add(commit.group());
        } else if (operation.request() instanceof Request.Committed(String group, boolean requireStable)
                && requireStable) {
            while (!upcoming.isEmpty() && upcoming.element().committedLine() < line.number()) {
                raiseFloors(upcoming.remove());
            }
            floorsAtInvocation.put(operation.number(), new TreeMap<>(floors.getOrDefault(group, Map.of())));
        }
    }

    private void raiseFloors(Transaction transaction) {
        for (Request.SendOffsets request : transaction.offsets()) {
            Map<String, Floor> ofGroup = floors.computeIfAbsent(request.group(), group -> new HashMap<>());
            request.offsets()
                    .forEach((partition, offset) ->
                            ofGroup.merge(partition, new Floor(offset, transaction), Floor::max));
        }
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        Map<String, Floor> expected = floorsAtInvocation.remove(operation.number());
        if (expected == null
                || !(operation.request() instanceof Request.Committed request)
                || !(response instanceof Response.Offsets read)
                || resetGroups.contains(request.group())) {
            return;
        }
        expected.forEach((partition, floor) -> {
            findings.countCheck();
            long offset = read.offsets().getOrDefault(partition, Response.NONE);
            if (offset < floor.offset()
                    && !historyIndex
                            .expiries()
                            .allowsOffset(request.group(), partition, floor.offset(), offset, line)) {
                report(
                        floor.transaction(),
                        "with offset " + floor.offset() + " of " + partition + ", but " + request.group() + " has "
                                + (offset == Response.NONE ? "none" : offset),
                        operation.line(),
                        line.number());
            }
        });
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        floorsAtInvocation.remove(operation.number());
    }

    @Override
    public void onUnknown(HistoryLine line, Operation operation) {
        floorsAtInvocation.remove(operation.number());
    }

    @Override
    public Verdict verdict() {
        for (Transaction transaction : historyIndex.transactions().all()) {
            if (transaction.commitOkLine() > 0 && transaction.abortedLine() > 0) {
                findings.countCheck();
                report(transaction, "and also aborted", transaction.commitOkLine(), transaction.abortedLine());
            }
        }
        Records records = historyIndex.records();
        for (int record = 0; record < records.count(); record++) {
            historyIndex.steps().add(1);
            Transaction transaction = records.transaction(record);
            PartitionLog log = historyIndex.logs().get(records.partition(record));
            if (transaction == null || log.committedDrainedLine() == 0 || !precedesFinalRead(transaction, record)) {
                continue;
            }
            findings.countCheck();
            if (!records.isInCommittedFinalRead(record)) {
                report(
                        transaction,
                        "with value " + records.value(record) + ", which is not in the final read of " + log.name(),
                        records.invokedLine(record),
                        log.committedDrainedLine());
            }
        }
        return findings.verdict(
                "no transaction committed before a final read with read_committed or a stable fetch of offsets");
    }

    /**
     * Whether the transaction committed and the record was appended before the final read. Other requests may take
     * effect late.
     */
    private boolean precedesFinalRead(Transaction transaction, int record) {
        Records records = historyIndex.records();
        long finalReadLine = historyIndex.finalReadLine();
        return transaction.isCommitted()
                && (transaction.committedLine() < finalReadLine
                        || (records.isAcknowledged(record) && records.completedLine(record) < finalReadLine));
    }

    private void report(Transaction transaction, String what, long line, long otherLine) {
        if (reported.add(transaction.number())
                && !historyIndex
                        .allowances()
                        .allows(
                                Allowance.TORN_BY_ROLLBACK,
                                historyIndex.rollbacks().mayHaveTorn(transaction))) {
            findings.add(transaction + " committed " + what, transaction.committedLine(), line, otherLine);
        }
    }
}
