package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects a transaction that committed although a newer init of its transactional id had succeeded before the commit
 * was requested. An init is newer if it was invoked after the producer's own init completed.
 */
final class FencingViolation implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.FENCING_VIOLATION);
    /** The successful init with the latest invocation, by transactional id. */
    private final Map<String, Init> newest = new HashMap<>();

    private record Init(long invokedLine, long completedLine) {
        Init max(Init other) {
            return other.invokedLine > invokedLine ? other : this;
        }
    }

    FencingViolation(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (operation.request() instanceof Request.InitTransactions(String transactionalId)) {
            newest.merge(transactionalId, new Init(operation.line(), line.number()), Init::max);
        }
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (!(operation.request() instanceof Request.EndTransaction end)) {
            return;
        }
        Transaction transaction = historyIndex.transactions().get(end.transaction());
        Init init = newest.get(transaction.transactionalId());
        if (transaction.commitRequestLine() != line.number()
                || transaction.initLine() == 0
                || init == null
                // The rollback may hide a later init of this producer.
                || historyIndex
                        .allowances()
                        .allows(
                                Allowance.TORN_BY_ROLLBACK,
                                transaction.isCommitted()
                                        && historyIndex.rollbacks().mayHaveTorn(transaction))
                || init.invokedLine() < transaction.initLine()) {
            return;
        }
        findings.countCheck();
        if (transaction.committedLine() > 0) {
            findings.add(
                    transaction + " committed after a newer producer had taken over the transactional id",
                    transaction.initLine(),
                    init.invokedLine(),
                    init.completedLine(),
                    line.number(),
                    transaction.committedLine());
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no fenced producer requested a commit");
    }
}
