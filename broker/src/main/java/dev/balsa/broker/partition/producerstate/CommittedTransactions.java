package dev.balsa.broker.partition.producerstate;

import dev.balsa.broker.metadata.TransactionMarker;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The open and aborted transactions that follow from a partition's committed entries, identical on every replica. A
 * producer without an open transaction is forgotten by count and age, as in {@link CommittedProducers}. Event loop
 * only.
 */
public final class CommittedTransactions {
    private final int maxProducers;
    private final long expiryMs;
    /** Producers with an open transaction, by its first offset. */
    private final LinkedHashMap<Long, TransactionState> open = new LinkedHashMap<>();
    /** The other producers, by the index of their last marker. */
    private final LinkedHashMap<Long, TransactionState> idle = new LinkedHashMap<>();

    private final Set<Long> changed = new LinkedHashSet<>();
    private final AbortedTransactions aborted;
    private long forgottenIndex;

    CommittedTransactions(int maxProducers, long expiryMs, ProducerStateStore.Saved saved) {
        this.maxProducers = maxProducers;
        this.expiryMs = expiryMs;
        this.aborted = new AbortedTransactions(saved.aborted());
        this.forgottenIndex = saved.appliedIndex();
        saved.transactions().stream()
                .sorted(Comparator.comparingLong(state ->
                        state.open() == null ? state.index() : state.open().firstOffset()))
                .forEach(state -> (state.open() == null ? idle : open).put(state.producerId(), state));
    }

    /** Whether no producer has any state. */
    public boolean isEmpty() {
        return open.isEmpty() && idle.isEmpty();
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

    boolean isOpen(long producerId) {
        return open.containsKey(producerId);
    }

    void onBatch(long producerId, short epoch, WrittenBatch batch) {
        if (!isOpen(producerId)) {
            open.put(
                    producerId,
                    of(producerId).afterBatch(epoch, batch.baseOffset(), batch.index(), batch.appendTimeMs()));
            idle.remove(producerId);
            changed.add(producerId);
        }
    }

    /** @param endOffset the offset after the last record before the marker */
    void onMarker(TransactionMarker marker, long index, long appendTimeMs, long endOffset) {
        long producerId = marker.producerId();
        TransactionState before = of(producerId);
        TransactionState after = before.afterMarker(marker, index, appendTimeMs);
        changed.add(producerId);
        if (after.open() != null) {
            open.put(producerId, after);
            return;
        }
        open.remove(producerId);
        idle.putLast(producerId, after);
        if (before.open() != null && !marker.isCommit()) {
            aborted.add(new AbortedRange(producerId, before.open().firstOffset(), endOffset), stableOffset(endOffset));
        }
        evict(appendTimeMs);
    }

    /** @param nowMs the append time of the latest entry */
    void evict(long nowMs) {
        while (!idle.isEmpty()
                && (idle.size() > maxProducers
                        || nowMs - idle.firstEntry().getValue().appendTimeMs() > expiryMs)) {
            TransactionState eldest = idle.pollFirstEntry().getValue();
            forgottenIndex = Math.max(forgottenIndex, eldest.index());
            changed.add(eldest.producerId());
        }
    }

    List<TransactionState> all() {
        return Stream.concat(open.values().stream(), idle.values().stream()).toList();
    }

    /** Returns and clears the changes since the previous call. */
    RowChanges<TransactionState> takeChanges() {
        return RowChanges.take(changed, this::find);
    }

    private @Nullable TransactionState find(long producerId) {
        TransactionState state = open.get(producerId);
        return state == null ? idle.get(producerId) : state;
    }
}
