package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects reordering between two sends of an idempotent producer. Sends with unknown offsets are skipped and their
 * neighbours compared.
 */
final class NonmonotonicSend implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.NONMONOTONIC_SEND);
    private final Map<Producer, Integer> lastRecords = new HashMap<>();

    /** The last request to initialize each producer, without a partition. A rollback masks the responses. */
    private final Map<Producer, Long> initLines = new HashMap<>();

    NonmonotonicSend(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    /** One process can run several transactional producers, whose records have no order among each other. */
    private record Producer(int process, String transactionalId, String partition) {}

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.InitTransactions(String transactionalId)) {
            initLines.put(new Producer(operation.process(), transactionalId, ""), line.number());
        }
        if (!(operation.request() instanceof Request.Send send) || !send.idempotent()) {
            return;
        }
        Transaction transaction = historyIndex.transactions().find(send.transaction());
        Producer producer = new Producer(
                operation.process(), transaction == null ? "" : transaction.transactionalId(), send.partition());
        int first = firstWithKnownOffset(send, 0, 1);
        if (first == Records.NONE) {
            return;
        }
        Integer before = lastRecords.get(producer);
        if (before != null) {
            check(line, producer, before, first);
        }
        lastRecords.put(producer, firstWithKnownOffset(send, send.values().length - 1, -1));
    }

    private void check(HistoryLine line, Producer producer, int before, int record) {
        Records records = historyIndex.records();
        findings.countCheck();
        if (records.offset(record) <= records.offset(before)
                && !historyIndex
                        .allowances()
                        .allows(Allowance.COMMITTED_BY_REPEATED_EPOCH, mayHaveRepeatedEpoch(before, record))
                && !historyIndex
                        .allowances()
                        .allows(Allowance.WRITE_TO_ORPHANED_TRANSACTION, mayBeOrphaned(producer.process(), before))) {
            findings.add(
                    "process " + producer.process() + " sent value " + records.value(before) + " before "
                            + records.value(record) + ", and they are at " + records.offset(before) + " and "
                            + records.offset(record) + " of " + producer.partition(),
                    records.invokedLine(before),
                    records.offsetLine(before),
                    line.number(),
                    records.offsetLine(record));
        }
    }

    /** Only the epoch orders two transactions, so a late request is accepted once its lost epoch is assigned again. */
    private boolean mayHaveRepeatedEpoch(int before, int record) {
        Transaction earlier = historyIndex.records().transaction(before);
        return earlier != null
                && !earlier.equals(historyIndex.records().transaction(record))
                && historyIndex.rollbacks().isDiverged(earlier.beginLine());
    }

    /** After a forced recovery, the next initialization gets another producer id, which fences no earlier request. */
    private boolean mayBeOrphaned(int process, int before) {
        Transaction earlier = historyIndex.records().transaction(before);
        return earlier != null
                && initLines.getOrDefault(new Producer(process, earlier.transactionalId(), ""), 0L)
                        > earlier.beginLine()
                && !earlier.isCommitted()
                && historyIndex.rollbacks().mayHaveTorn(earlier);
    }

    /** Returns the first record with a known offset, scanning the send in the given direction. */
    private int firstWithKnownOffset(Request.Send send, int from, int direction) {
        Records records = historyIndex.records();
        for (int i = from; i >= 0 && i < send.values().length; i += direction) {
            historyIndex.steps().add(1);
            int record = records.ofValue(send.values()[i]);
            if (records.offset(record) != Response.NONE && !records.isRejected(record)) {
                return record;
            }
        }
        return Records.NONE;
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no idempotent producer made two calls whose offsets are known");
    }
}
