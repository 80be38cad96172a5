package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.FetchConsistency;
import java.util.List;

/** Reads a compacted topic from its start again and again, and reports tombstones that are gone too early. */
final class KeyScanner extends KeyReader {
    private long position;

    KeyScanner(ClientProcess process, CompactionLoad.Topic topic, FetchConsistency consistency) {
        super(process, topic, consistency);
    }

    @Override
    public void act() {
        PendingOperation operation = invoke(new Request.Admin("read keys of " + topic.partition()));
        fetch(
                position,
                (data, records) -> {
                    operation.succeeded(new Response.Done());
                    long sinceMs = process.nowMs() - topic.tombstoneLifetimeMs();
                    List<String> missing =
                            topic.ledger().missingTombstones(records, position, data.getNextOffset(), sinceMs);
                    context.history()
                            .event(new HistoryEvent.TombstonesChecked(
                                    topic.partition().toString(), missing));
                    position = data.getNextOffset() < data.getLastStableOffset() ? data.getNextOffset() : 0;
                    endTurn();
                },
                failure -> {
                    operation.rejected(failure);
                    endTurn();
                });
    }
}
