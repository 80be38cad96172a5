package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryFormatException;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The transactions of a history, collected in the first pass. */
final class Transactions {
    private final Map<Long, Transaction> byNumber = new LinkedHashMap<>();
    private final Map<Producer, Long> initLines = new HashMap<>();
    private final Map<GroupOffset, Transaction> offsetWriters = new HashMap<>();
    /** Offsets that a plain commit or several transactions wrote, so that reading one identifies no transaction. */
    private final Set<GroupOffset> ambiguous = new HashSet<>();

    private record Producer(int process, String transactionalId) {}

    private record GroupOffset(String group, String partition, long offset) {}

    void began(HistoryLine line, HistoryEvent.Began began) throws HistoryFormatException {
        long initLine = initLines.getOrDefault(new Producer(began.process(), began.transactionalId()), 0L);
        if (byNumber.putIfAbsent(began.transaction(), new Transaction(began, line.number(), initLine)) != null) {
            throw Operations.malformed(line, "transaction " + began.transaction() + " begins twice");
        }
    }

    void invoked(HistoryLine line, Operation operation) throws HistoryFormatException {
        switch (operation.request()) {
            case Request.Send send
            when send.transaction() != Request.NO_TRANSACTION -> require(line, send.transaction());
            case Request.Poll poll
            when poll.transaction() != Request.NO_TRANSACTION -> require(line, poll.transaction());
            case Request.SendOffsets request -> add(require(line, request.transaction()), request);
            case Request.EndTransaction(long number, boolean commit) -> {
                Transaction transaction = require(line, number);
                if (commit) {
                    transaction.commitRequested(line.number());
                }
            }
            case Request.Commit commit ->
                commit.offsets()
                        .forEach((partition, offset) ->
                                ambiguous.add(new GroupOffset(commit.group(), partition, offset)));
            case Request.Send _,
                    Request.Poll _,
                    Request.Committed _,
                    Request.Owners _,
                    Request.End _,
                    Request.Stable _,
                    Request.Watermark _,
                    Request.InitTransactions _,
                    Request.Write _,
                    Request.Read _,
                    Request.Admin _ -> {}
        }
    }

    private Transaction require(HistoryLine line, long number) throws HistoryFormatException {
        Transaction transaction = find(number);
        if (transaction == null) {
            throw Operations.malformed(line, "transaction " + number + " has not begun");
        }
        return transaction;
    }

    private void add(Transaction transaction, Request.SendOffsets request) {
        transaction.add(request);
        request.offsets().forEach((partition, offset) -> {
            GroupOffset key = new GroupOffset(request.group(), partition, offset);
            Transaction other = offsetWriters.putIfAbsent(key, transaction);
            if (other != null && other.number() != transaction.number()) {
                ambiguous.add(key);
            }
        });
    }

    void succeeded(long line, Operation operation, Response response) {
        if (operation.request() instanceof Request.InitTransactions(String transactionalId)) {
            initLines.put(new Producer(operation.process(), transactionalId), line);
        } else if (operation.request() instanceof Request.EndTransaction(long number, boolean commit)) {
            get(number).ended(line, commit);
        } else if (operation.request() instanceof Request.Committed request
                && response instanceof Response.Offsets read) {
            read.offsets().forEach((partition, offset) -> {
                GroupOffset key = new GroupOffset(request.group(), partition, offset);
                Transaction writer = offsetWriters.get(key);
                if (writer != null && !ambiguous.contains(key)) {
                    writer.seen(line);
                }
            });
        }
    }

    void rejected(long line, Operation operation) {
        if (operation.request() instanceof Request.EndTransaction(long number, boolean commit) && commit) {
            get(number).commitRejected(line);
        }
    }

    /** Returns null for {@link Request#NO_TRANSACTION}. */
    @Nullable
    Transaction find(long number) {
        return byNumber.get(number);
    }

    /** Returns the transaction of a request that the first pass has accepted. */
    Transaction get(long number) {
        return Objects.requireNonNull(find(number));
    }

    /** Returns the transactions in the order in which they began. */
    Collection<Transaction> all() {
        return byNumber.values();
    }

    RunStatistics.TransactionOutcomes outcomes() {
        long committed = all().stream().filter(Transaction::isCommitted).count();
        long aborted = all().stream()
                .filter(transaction -> transaction.abortedLine() > 0)
                .count();
        return new RunStatistics.TransactionOutcomes(committed, aborted, all().size() - committed - aborted);
    }
}
