package dev.balsa.chaos.check;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;

/** Detects an end offset lower than the one known before the request started. */
final class StaleEndOffset implements Checker {
    private final Findings findings = new Findings(Anomaly.STALE_END_OFFSET);
    private final Map<String, Known> known = new HashMap<>();
    private final Map<Long, Known> knownAtInvocation = new HashMap<>();

    private record Known(long end, long line) {}

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.End end) {
            Known now = known.get(end.partition());
            if (now != null) {
                knownAtInvocation.put(operation.number(), now);
            }
        }
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        switch (response) {
            case Response.Sent sent -> {
                if (sent.reached() == AckLevel.ALL && operation.request() instanceof Request.Send send) {
                    for (long offset : sent.offsets()) {
                        observe(send.partition(), offset + 1, line);
                    }
                }
            }
            case Response.Polled polled -> {
                for (Response.Batch batch : polled.batches()) {
                    for (long offset : batch.offsets()) {
                        observe(batch.partition(), offset + 1, line);
                    }
                }
            }
            case Response.EndOffset(long end) -> {
                if (operation.request() instanceof Request.End query) {
                    check(line, operation, query.partition(), end);
                    observe(query.partition(), end, line);
                }
            }
            case Response.Done _, Response.Offsets _, Response.Owned _, Response.Value _ -> {}
        }
    }

    private void observe(String partition, long end, HistoryLine line) {
        Known before = known.get(partition);
        if (before == null || end > before.end()) {
            known.put(partition, new Known(end, line.number()));
        }
    }

    private void check(HistoryLine line, Operation operation, String partition, long end) {
        findings.countCheck();
        Known before = knownAtInvocation.remove(operation.number());
        if (before != null && end < before.end()) {
            findings.add(
                    "the end of " + partition + " was reported as " + end + " and had been at least " + before.end(),
                    before.line(),
                    operation.line(),
                    line.number());
        }
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        knownAtInvocation.remove(operation.number());
    }

    @Override
    public void onUnknown(HistoryLine line, Operation operation) {
        knownAtInvocation.remove(operation.number());
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no end offset was requested");
    }
}
