package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import java.util.ArrayList;
import java.util.List;

/**
 * The recorded operations and outcome of one transaction. A line number of 0 means that the history has no such line.
 */
final class Transaction {
    private final HistoryEvent.Began began;
    private final long beginLine;
    private final long initLine;
    private final List<Request.SendOffsets> offsets = new ArrayList<>(1);
    private long commitRequestLine;
    private int unrejectedCommits;
    private long commitRejectedLine;
    private long commitOkLine;
    private long abortOkLine;
    private long seenLine;

    /** @param initLine the completion of the producer's latest init */
    Transaction(HistoryEvent.Began began, long beginLine, long initLine) {
        this.began = began;
        this.beginLine = beginLine;
        this.initLine = initLine;
    }

    void add(Request.SendOffsets request) {
        offsets.add(request);
    }

    void commitRequested(long line) {
        commitRequestLine = earliest(commitRequestLine, line);
        unrejectedCommits++;
    }

    void commitRejected(long line) {
        commitRejectedLine = line;
        unrejectedCommits--;
    }

    void ended(long line, boolean commit) {
        if (commit) {
            commitOkLine = earliest(commitOkLine, line);
        } else {
            abortOkLine = earliest(abortOkLine, line);
        }
    }

    /** A committed read returned one of the transaction's records or offsets. */
    void seen(long line) {
        seenLine = earliest(seenLine, line);
    }

    private static long earliest(long one, long other) {
        return one == 0 || other == 0 ? one + other : Math.min(one, other);
    }

    long number() {
        return began.transaction();
    }

    String transactionalId() {
        return began.transactionalId();
    }

    int timeoutMs() {
        return began.timeoutMs();
    }

    long beginLine() {
        return beginLine;
    }

    long initLine() {
        return initLine;
    }

    List<Request.SendOffsets> offsets() {
        return offsets;
    }

    /** Returns the line of the first commit request. */
    long commitRequestLine() {
        return commitRequestLine;
    }

    long commitOkLine() {
        return commitOkLine;
    }

    /** Returns the line of the first committed read that returned a part of the transaction. */
    long seenLine() {
        return seenLine;
    }

    /** Returns the line of a successful abort, or of the last rejection if every commit request was rejected. */
    long abortedLine() {
        return abortOkLine > 0 || unrejectedCommits > 0 ? abortOkLine : commitRejectedLine;
    }

    /** Returns the line from which a {@linkplain #isCommitted committed} transaction is known to be committed. */
    long committedLine() {
        return earliest(commitOkLine, seenLine > commitRequestLine ? seenLine : 0);
    }

    /**
     * Whether a commit succeeded, or had an unknown outcome and a committed read returned a part of the transaction.
     */
    boolean isCommitted() {
        return commitRequestLine > 0 && abortedLine() == 0 && committedLine() > 0;
    }

    @Override
    public String toString() {
        return "transaction " + number() + " of " + transactionalId();
    }
}
