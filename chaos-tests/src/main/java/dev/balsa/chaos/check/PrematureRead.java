package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;

/**
 * Detects a committed read of a record or offset before its producer requested the commit. This includes abandoned
 * transactions. {@link AbortedRead} reports reads after an abort.
 */
final class PrematureRead implements Checker {
    private final HistoryIndex historyIndex;

    PrematureRead(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public Verdict verdict() {
        Findings findings = new Findings(Anomaly.PREMATURE_READ);
        for (Transaction transaction : historyIndex.transactions().all()) {
            long seenLine = transaction.seenLine();
            if (seenLine == 0) {
                continue;
            }
            findings.countCheck();
            if (isAfter(transaction.commitRequestLine(), seenLine)
                    && isAfter(transaction.abortedLine(), seenLine)
                    && !historyIndex
                            .allowances()
                            .allows(
                                    Allowance.COMMITTED_BY_REPEATED_EPOCH,
                                    historyIndex.rollbacks().isDiverged(transaction.beginLine()))) {
                findings.add(
                        "a committed read returned a part of " + transaction + " before its commit was requested",
                        transaction.beginLine(),
                        seenLine,
                        transaction.commitRequestLine());
            }
        }
        return findings.verdict("no committed read returned a part of a transaction");
    }

    private static boolean isAfter(long lineOrNever, long other) {
        return lineOrNever == 0 || lineOrNever > other;
    }
}
