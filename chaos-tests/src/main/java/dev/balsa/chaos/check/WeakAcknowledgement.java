package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;

/** Detects a send acknowledged at a weaker acks level than requested. */
final class WeakAcknowledgement implements Checker {
    private final Findings findings = new Findings(Anomaly.WEAK_ACKNOWLEDGEMENT);

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Sent sent && operation.request() instanceof Request.Send send) {
            findings.countCheck();
            if (sent.reached().compareTo(send.acks()) < 0) {
                findings.add(
                        "requested acks=" + send.acks().text() + ", acknowledged with "
                                + sent.reached().text(),
                        operation.line(),
                        line.number());
            }
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("nothing was acknowledged");
    }
}
