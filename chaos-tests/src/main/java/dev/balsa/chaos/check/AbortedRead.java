package dev.balsa.chaos.check;

/** Detects a committed read of a record or offset whose transaction aborted (Adya's G1a). */
final class AbortedRead implements Checker {
    private final HistoryIndex historyIndex;

    AbortedRead(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    @Override
    public Verdict verdict() {
        Findings findings = new Findings(Anomaly.ABORTED_READ);
        for (Transaction transaction : historyIndex.transactions().all()) {
            if (transaction.abortedLine() == 0) {
                continue;
            }
            findings.countCheck();
            if (transaction.seenLine() > 0) {
                findings.add(
                        transaction + " aborted, and a committed read returned a part of it",
                        transaction.beginLine(),
                        transaction.abortedLine(),
                        transaction.seenLine());
            }
        }
        return findings.verdict("no transaction aborted");
    }
}
