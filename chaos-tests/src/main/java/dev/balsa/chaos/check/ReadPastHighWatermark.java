package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Response;

/** Detects a fetch response with a record at or above its high watermark. */
final class ReadPastHighWatermark implements Checker {
    private final Findings findings = new Findings(Anomaly.READ_PAST_HIGH_WATERMARK);

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Polled polled) {
            for (Response.Batch batch : polled.batches()) {
                if (batch.highWatermark() != Response.NONE) {
                    check(line, batch);
                }
            }
        }
    }

    private void check(HistoryLine line, Response.Batch batch) {
        for (long offset : batch.offsets()) {
            findings.countCheck();
            if (offset >= batch.highWatermark()) {
                findings.add(
                        "offset " + offset + " of " + batch.partition() + " came with the high watermark "
                                + batch.highWatermark(),
                        line.number());
                return;
            }
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no records came with a high watermark");
    }
}
