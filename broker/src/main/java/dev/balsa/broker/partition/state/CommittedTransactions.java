package dev.balsa.broker.partition.state;

import dev.balsa.broker.metadata.TransactionMarker;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The open and aborted transactions that follow from a partition's committed entries, identical on every replica. A
 * producer without an open transaction expires as in {@link CommittedProducers}. Event loop only.
 */
public final class CommittedTransactions {
    private final ProducerRows rows;
    /** Producers with an open transaction, by its first offset. They stay here when their rows are evicted. */
    private final LinkedHashMap<Long, TransactionState> open = new LinkedHashMap<>();

    private final AbortedTransactions aborted;
    private long forgottenIndex;

    CommittedTransactions(ProducerRows rows, List<ProducerRow> saved, List<AbortedChunk> chunks, long appliedIndex) {
        this.rows = rows;
        this.aborted = new AbortedTransactions(chunks);
        this.forgottenIndex = appliedIndex;
        saved.stream()
                .filter(TransactionState.class::isInstance)
                .map(TransactionState.class::cast)
                .filter(state -> state.open() != null)
                .sorted(Comparator.comparingLong(
                        state -> Objects.requireNonNull(state.open()).firstOffset()))
                .forEach(state -> open.put(state.producerId(), state));
    }

    public TransactionState of(long producerId) {
        TransactionState state = find(producerId);
        return state == null ? TransactionState.initial(producerId) : state;
    }

    /** Returns the first offset of the oldest open transaction, or {@code endOffset} if none is open. */
    public long stableOffset(long endOffset) {
        OpenTransaction oldest =
                open.isEmpty() ? null : open.firstEntry().getValue().open();
        return oldest == null ? endOffset : oldest.firstOffset();
    }

    /** Returns the open transactions, oldest first. */
    public List<OpenTransaction> open() {
        return open.values().stream()
                .map(state -> Objects.requireNonNull(state.open()))
                .toList();
    }

    public int openCount() {
        return open.size();
    }

    public AbortedTransactions aborted() {
        return aborted;
    }

    /** Every marker after this Raft index is still reflected in the state of its producer. */
    public long forgottenIndex() {
        return forgottenIndex;
    }

    public boolean isOpen(long producerId) {
        return !open.isEmpty() && open.containsKey(producerId);
    }

    void onBatch(long producerId, short epoch, WrittenBatch batch) {
        if (!isOpen(producerId)) {
            TransactionState before = find(producerId);
            TransactionState after = Objects.requireNonNullElseGet(before, () -> TransactionState.initial(producerId))
                    .afterBatch(epoch, batch.baseOffset(), batch.index(), batch.appendTimeMs());
            open.put(producerId, after);
            rows.put(before, after);
        }
    }

    /** @param endOffset the offset after the last record before the marker */
    void onMarker(TransactionMarker marker, long index, long appendTimeMs, long endOffset) {
        long producerId = marker.producerId();
        TransactionState found = find(producerId);
        TransactionState before = found == null ? TransactionState.initial(producerId) : found;
        TransactionState after = before.afterMarker(marker, index, appendTimeMs);
        rows.put(found, after);
        if (after.open() != null) {
            open.put(producerId, after);
            return;
        }
        open.remove(producerId);
        if (before.open() != null && !marker.isCommit()) {
            aborted.add(new AbortedRange(producerId, before.open().firstOffset(), endOffset), stableOffset(endOffset));
        }
    }

    void onForgotten(TransactionState state) {
        forgottenIndex = Math.max(forgottenIndex, state.index());
    }

    public Collection<TransactionState> openRows() {
        return open.values();
    }

    private @Nullable TransactionState find(long producerId) {
        TransactionState state = open.get(producerId);
        return state == null ? (TransactionState) rows.find(ProducerRow.transactionKey(producerId)) : state;
    }
}
