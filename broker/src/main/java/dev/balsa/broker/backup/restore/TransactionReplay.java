package dev.balsa.broker.backup.restore;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.state.AbortedChunk;
import dev.balsa.broker.partition.state.AbortedRange;
import dev.balsa.broker.partition.state.AbortedTransactions;
import dev.balsa.broker.partition.state.MarkerPayload;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.broker.partition.state.TransactionState;
import dev.balsa.broker.partition.state.WrittenBatch;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Continues the transactions of a backup through the entries that follow its cut. Not thread-safe. */
final class TransactionReplay {
    /** Ended transactions are remembered only to ignore a delayed duplicate of their marker. */
    private static final int MAX_PRODUCERS = 100_000;

    /** What the replay needs of an entry: a marker, or else a transactional batch that ends after the offset. */
    public record Event(
            long offset,
            long producerId,
            short epoch,
            @Nullable TransactionMarker marker) {
        public static Optional<Event> of(Entry entry) {
            long offset = EntryFrame.baseOffset(entry);
            if (entry.kind() != EntryKind.DATA) {
                return Optional.ofNullable(MarkerPayload.decode(entry))
                        .map(marker -> new Event(offset, marker.producerId(), marker.producerEpoch(), marker));
            }
            RecordBatch batch = WrittenBatch.idempotentBatch(entry);
            return batch != null && batch.isTransactional()
                    ? Optional.of(new Event(offset, batch.producerId(), batch.producerEpoch(), null))
                    : Optional.empty();
        }
    }

    private final Map<Long, TransactionState> producers = new TreeMap<>();
    private final List<AbortedRange> aborted = new ArrayList<>();

    /**
     * @param saved the aborted transactions of the backup, which include those that were open
     * @param open the state of those
     */
    TransactionReplay(List<AbortedChunk> saved, List<TransactionState> open) {
        open.forEach(state -> producers.put(state.producerId(), state));
        saved.forEach(chunk -> chunk.forEach(range -> {
            OpenTransaction transaction = state(range.producerId()).open();
            if (transaction == null || transaction.firstOffset() != range.firstOffset()) {
                aborted.add(range);
            }
        }));
    }

    /** Events must come in the order of the log. */
    void apply(Event event) {
        TransactionState before = state(event.producerId());
        TransactionMarker marker = event.marker();
        TransactionState after = marker == null
                ? before.afterBatch(event.epoch(), event.offset(), 0, 0)
                : before.afterMarker(marker, 0, 0);
        producers.put(event.producerId(), after);
        if (after.open() == null && producers.size() > MAX_PRODUCERS) {
            producers.remove(event.producerId());
        }
        if (marker != null && !marker.isCommit() && after.open() == null) {
            abort(before, event.offset());
        }
    }

    boolean hasOpen() {
        return producers.values().stream().anyMatch(state -> state.open() != null);
    }

    /** Aborts the open transactions, at an offset after which their markers may be missing. */
    void abortOpen(long endOffset) {
        producers.values().forEach(state -> abort(state, endOffset));
        producers.clear();
    }

    /** Returns all aborted transactions. */
    List<AbortedChunk> aborted() {
        long[] stableOffsets = new long[aborted.size()];
        long laterOffset = Long.MAX_VALUE;
        for (int i = aborted.size() - 1; i >= 0; i--) {
            stableOffsets[i] = Math.min(laterOffset, aborted.get(i).endOffset());
            laterOffset = Math.min(laterOffset, aborted.get(i).firstOffset());
        }
        var all = new AbortedTransactions(List.of());
        for (int i = 0; i < aborted.size(); i++) {
            all.add(aborted.get(i), stableOffsets[i]);
        }
        return all.all();
    }

    private void abort(TransactionState state, long endOffset) {
        OpenTransaction open = state.open();
        if (open != null) {
            aborted.add(new AbortedRange(state.producerId(), open.firstOffset(), endOffset));
        }
    }

    private TransactionState state(long producerId) {
        return producers.getOrDefault(producerId, TransactionState.initial(producerId));
    }
}
