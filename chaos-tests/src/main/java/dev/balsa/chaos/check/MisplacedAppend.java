package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;

/**
 * Detects a conditional append that was acknowledged at another offset than it expected. Two that are acknowledged at
 * the same offset are {@link InconsistentOffsets}.
 */
final class MisplacedAppend implements Checker {
    private final Findings findings = new Findings(Anomaly.MISPLACED_APPEND);

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Sent sent
                && operation.request() instanceof Request.Send send
                && send.expectedEnd() >= 0) {
            findings.countCheck();
            long offset = sent.offsets().length == 0 ? -1 : sent.offsets()[0];
            if (offset != send.expectedEnd()) {
                findings.add(
                        "an append to " + send.partition() + " expected offset " + send.expectedEnd() + " and got "
                                + offset,
                        operation.line(),
                        line.number());
            }
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no conditional append succeeded");
    }
}
