package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;

/** Detects a consumer that saw the high watermark decrease. */
final class HighWatermarkRegress implements Checker {
    private final Findings findings = new Findings(Anomaly.HIGH_WATERMARK_REGRESS);
    private final Map<Reader, Observation> highestSeen = new HashMap<>();

    private record Reader(int process, String partition) {}

    private record Observation(long highWatermark, long line) {}

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Polled polled) {
            for (Response.Batch batch : polled.batches()) {
                if (batch.highWatermark() != Response.NONE) {
                    check(line, new Reader(operation.process(), batch.partition()), batch.highWatermark());
                }
            }
        }
    }

    private void check(HistoryLine line, Reader reader, long highWatermark) {
        Observation before = highestSeen.get(reader);
        if (before == null || highWatermark >= before.highWatermark()) {
            highestSeen.put(reader, new Observation(highWatermark, line.number()));
        }
        if (before == null) {
            return;
        }
        findings.countCheck();
        if (highWatermark < before.highWatermark()) {
            findings.add(
                    "process " + reader.process() + " saw high watermark " + before.highWatermark() + " and then "
                            + highWatermark + " for " + reader.partition(),
                    before.line(),
                    line.number());
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no consumer received a high watermark twice");
    }
}
