package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Base class that checks each step from a consumer's record to its next one in the same partition. A rebalance,
 * assignment or seek resets the position, and a poll that overlaps one is not checked for that partition.
 */
abstract class PollOrderChecker implements Checker {
    private final HistoryIndex historyIndex;
    private final Map<Integer, Reader> readers = new HashMap<>();

    PollOrderChecker(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    /** A consumer's last offset in one partition. */
    private record Position(long offset, long line) {}

    private static final class Reader {
        private final Map<String, Position> positions = new HashMap<>();
        private final Set<String> changedInPoll = new HashSet<>();
        private boolean isPolling;

        void changed(List<String> partitions) {
            positions.keySet().removeAll(partitions);
            if (isPolling) {
                changedInPoll.addAll(partitions);
            }
        }

        void assigned(List<String> partitions) {
            Set<String> gone = new HashSet<>(positions.keySet());
            partitions.forEach(gone::remove);
            changed(List.copyOf(gone));
        }
    }

    /**
     * @param isInternal whether both records came from the same poll
     * @param skipped the number of observed records between the two that the isolation level shows
     */
    record Step(
            int process,
            String partition,
            boolean isInternal,
            long fromOffset,
            long toOffset,
            int skipped,
            boolean readCommitted,
            long fromLine,
            long toLine) {
        String text() {
            return "process " + process + " went from offset " + fromOffset + " to " + toOffset + " of " + partition;
        }
    }

    abstract void step(Step step);

    /** Only one subclass counts the allowance, since all of them skip the same batches. */
    void onUncheckedBatch(Coverage allowances) {}

    /** Describes the skipped records by their first offset and count. */
    final String describeSkipped(Step step) {
        PartitionLog log = historyIndex.log(step.partition());
        String first = "offset " + log.offsetAfter(step.fromOffset(), step.readCommitted());
        return step.skipped() == 1 ? first : first + " and " + (step.skipped() - 1) + " more";
    }

    private Reader reader(int process) {
        return readers.computeIfAbsent(process, number -> new Reader());
    }

    @Override
    public final void onInvoked(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Poll) {
            Reader reader = reader(operation.process());
            reader.isPolling = true;
            reader.changedInPoll.clear();
        }
    }

    @Override
    public final void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (response instanceof Response.Polled polled) {
            Reader reader = reader(operation.process());
            reader.isPolling = false;
            Set<String> begun = new HashSet<>();
            for (Response.Batch batch : polled.batches()) {
                if (batch.offsets().length > 0 && reader.changedInPoll.contains(batch.partition())) {
                    onUncheckedBatch(historyIndex.allowances());
                } else if (batch.offsets().length > 0) {
                    walk(line, operation, reader, batch, begun.add(batch.partition()));
                }
            }
        }
    }

    private void walk(HistoryLine line, Operation poll, Reader reader, Response.Batch batch, boolean isFirst) {
        boolean readCommitted = ((Request.Poll) poll.request()).readCommitted();
        PartitionLog log = historyIndex.log(batch.partition());
        Position position = reader.positions.get(batch.partition());
        boolean isInternal = !isFirst;
        for (long offset : batch.offsets()) {
            historyIndex.steps().add(1);
            if (position != null) {
                step(new Step(
                        poll.process(),
                        batch.partition(),
                        isInternal,
                        position.offset(),
                        offset,
                        log.countBetween(position.offset(), offset, readCommitted),
                        readCommitted,
                        position.line(),
                        line.number()));
            }
            position = new Position(offset, line.number());
            isInternal = true;
        }
        if (position != null) {
            reader.positions.put(batch.partition(), position);
        }
    }

    @Override
    public final void onRejected(HistoryLine line, Operation operation) {
        reader(operation.process()).isPolling = false;
    }

    @Override
    public final void onUnknown(HistoryLine line, Operation operation) {
        reader(operation.process()).isPolling = false;
    }

    @Override
    public final void onEvent(HistoryLine line, HistoryEvent event) {
        switch (event) {
            case HistoryEvent.Assigned assigned -> reader(assigned.process()).assigned(assigned.partitions());
            case HistoryEvent.Sought sought -> reader(sought.process()).changed(List.of(sought.partition()));
            case HistoryEvent.Gained gained -> reader(gained.process()).changed(gained.partitions());
            case HistoryEvent.Revoked revoked -> reader(revoked.process()).changed(revoked.partitions());
            default -> {}
        }
    }
}
