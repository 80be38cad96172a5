package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.FetchConsistency;
import java.util.List;
import java.util.function.LongSupplier;

/** Reads a compacted topic from its start again and again, and reports tombstones that are gone too early. */
final class KeyScanner extends KeyReader {
    private final LongSupplier clockErrorMs;
    private long position;

    KeyScanner(
            ClientProcess process,
            CompactionLoad.Topic topic,
            FetchConsistency consistency,
            LongSupplier clockErrorMs) {
        super(process, topic, consistency);
        this.clockErrorMs = clockErrorMs;
    }

    @Override
    public void act() {
        PendingOperation operation = invoke(new Request.Admin("read keys of " + topic.partition()));
        fetch(
                position,
                (data, records) -> {
                    operation.succeeded(new Response.Done());
                    long errorMs = clockErrorMs.getAsLong();
                    context.coverage().allows(Allowance.EXPIRY_BY_WRONG_MAJORITY, errorMs > 0);
                    long sinceMs = process.nowMs() - topic.tombstoneLifetimeMs() + errorMs;
                    List<String> missing =
                            topic.ledger().missingTombstones(records, position, data.getNextOffset(), sinceMs);
                    context.history()
                            .event(new HistoryEvent.TombstonesChecked(
                                    topic.partition().toString(), missing));
                    position = data.getNextOffset() < data.getLastStableOffset() ? data.getNextOffset() : 0;
                    endIteration();
                },
                failure -> {
                    operation.rejected(failure);
                    endIteration();
                });
    }
}
