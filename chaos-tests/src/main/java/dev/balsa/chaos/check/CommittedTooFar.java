package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects a committed offset that covers unprocessed records, which a crash would lose. A record counts as processed
 * once its poll is followed by another poll or a graceful revocation, or once it is committed explicitly.
 */
final class CommittedTooFar implements Checker {
    private final Findings findings = new Findings(Anomaly.COMMITTED_TOO_FAR);
    private final Map<GroupPartition, Progress> processed = new HashMap<>();
    private final Map<Integer, Map<GroupPartition, Progress>> delivered = new HashMap<>();

    private record GroupPartition(String group, String partition) {}

    /** The offset after the last processed record, and the history line that shows it. */
    private record Progress(long end, long line) {
        Progress max(Progress other) {
            return other.end > end ? other : this;
        }
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        switch (operation.request()) {
            case Request.Poll _ -> {
                Map<GroupPartition, Progress> before = delivered.remove(operation.process());
                if (before != null) {
                    before.forEach((groupPartition, end) -> processed.merge(groupPartition, end, Progress::max));
                }
            }
            case Request.Commit commit -> onCommit(line, commit.group(), commit.offsets());
            case Request.SendOffsets commit -> onCommit(line, commit.group(), commit.offsets());
            case Request.Send _,
                    Request.Committed _,
                    Request.Owners _,
                    Request.End _,
                    Request.Write _,
                    Request.Read _,
                    Request.Stable _,
                    Request.Watermark _,
                    Request.InitTransactions _,
                    Request.EndTransaction _,
                    Request.Admin _ -> {}
        }
    }

    private void onCommit(HistoryLine line, String group, Map<String, Long> offsets) {
        offsets.forEach((partition, offset) -> processed.merge(
                new GroupPartition(group, partition), new Progress(offset, line.number()), Progress::max));
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Polled polled && operation.request() instanceof Request.Poll poll) {
            String group = poll.group();
            if (group != null) {
                polled.batches().forEach(batch -> onDelivered(line, operation.process(), group, batch));
            }
        } else if (response instanceof Response.Offsets offsets
                && operation.request() instanceof Request.Committed committed) {
            offsets.offsets()
                    .forEach((partition, offset) ->
                            check(line, new GroupPartition(committed.group(), partition), offset));
        }
    }

    private void onDelivered(HistoryLine line, int process, String group, Response.Batch batch) {
        if (batch.offsets().length == 0) {
            return;
        }
        GroupPartition groupPartition = new GroupPartition(group, batch.partition());
        // The starting position was committed or chosen, so earlier records count as processed.
        processed.putIfAbsent(groupPartition, new Progress(batch.offsets()[0], line.number()));
        long last = batch.offsets()[batch.offsets().length - 1];
        delivered
                .computeIfAbsent(process, number -> new HashMap<>())
                .merge(groupPartition, new Progress(last + 1, line.number()), Progress::max);
    }

    private void check(HistoryLine line, GroupPartition groupPartition, long offset) {
        Progress end = processed.get(groupPartition);
        if (end == null) {
            return;
        }
        findings.countCheck();
        if (offset > end.end()) {
            findings.add(
                    "offset " + offset + " of " + groupPartition.partition() + " is committed for "
                            + groupPartition.group() + ", which has only processed records before " + end.end(),
                    end.line(),
                    line.number());
        }
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.Revoked revoked && !revoked.isLost()) {
            Map<GroupPartition, Progress> deliveredToProcess = delivered.getOrDefault(revoked.process(), Map.of());
            for (String partition : revoked.partitions()) {
                GroupPartition groupPartition = new GroupPartition(revoked.group(), partition);
                Progress end = deliveredToProcess.get(groupPartition);
                if (end != null) {
                    processed.merge(groupPartition, end, Progress::max);
                }
            }
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no committed offsets were fetched for a group that had polled");
    }
}
