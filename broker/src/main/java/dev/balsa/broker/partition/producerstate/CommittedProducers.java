package dev.balsa.broker.partition.producerstate;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The idempotent producer state derived from committed entries, identical on every replica. Does not validate batches;
 * that happens before the append. Evicts by count and by age, measured in entry append times because local clocks would
 * make replicas diverge. A producer with an open transaction is never evicted.
 */
public final class CommittedProducers {
    private final int maxProducers;
    private final long expiryMs;

    /** Least recently written first; append times never decrease, so it is also the order of age. */
    private final LinkedHashMap<Long, ProducerState> producers = new LinkedHashMap<>();

    private final Set<Long> changed = new LinkedHashSet<>();
    private CommittedTransactions transactions;
    private long appliedIndex;
    private long lastAppendTimeMs;
    private CompactionState compaction = CompactionState.NONE;
    private boolean isCompactionChanged;

    public CommittedProducers(int maxProducers, long expiryMs, ProducerStateStore.Saved saved) {
        this.maxProducers = maxProducers;
        this.expiryMs = expiryMs;
        this.transactions = new CommittedTransactions(maxProducers, expiryMs, saved);
        load(saved);
    }

    /** Replaces the state with a snapshot. */
    public void restore(ProducerStateStore.Saved saved) {
        producers.clear();
        changed.clear();
        transactions = new CommittedTransactions(maxProducers, expiryMs, saved);
        load(saved);
    }

    private void load(ProducerStateStore.Saved saved) {
        appliedIndex = saved.appliedIndex();
        compaction = saved.compaction();
        saved.producers().stream()
                .sorted(Comparator.comparingLong(state -> state.last().index()))
                .forEach(state -> {
                    producers.put(state.producerId(), state);
                    lastAppendTimeMs = state.last().appendTimeMs();
                });
    }

    public long appliedIndex() {
        return appliedIndex;
    }

    /** The result is replaced when a snapshot is restored. */
    public CommittedTransactions transactions() {
        return transactions;
    }

    /** Returns the producer's state, or null if it is unknown or expired. */
    @Nullable
    public ProducerState find(long producerId) {
        ProducerState state = producers.get(producerId);
        return state == null || (hasExpired(state) && !transactions.isOpen(producerId)) ? null : state;
    }

    ProducerStateStore.Saved snapshot() {
        return new ProducerStateStore.Saved(
                appliedIndex,
                List.copyOf(producers.values()),
                transactions.all(),
                transactions.aborted().all(),
                compaction);
    }

    /** Applies an entry without a producer id, which only advances the index and time. */
    public void apply(long index, long appendTimeMs) {
        if (isNew(index)) {
            advance(index, appendTimeMs);
        }
    }

    /** Applies a marker. {@code endOffset} is the offset after the last record before it. */
    public void apply(TransactionMarker marker, long index, long appendTimeMs, long endOffset) {
        if (isNew(index)) {
            advance(index, appendTimeMs);
            transactions.onMarker(marker, index, appendTimeMs, endOffset);
        }
    }

    /** Applies an entry that advances the log start offset. */
    public void applyLogStart(long index, long appendTimeMs, long logStartOffset) {
        if (isNew(index)) {
            advance(index, appendTimeMs);
            transactions.aborted().dropBefore(logStartOffset);
        }
    }

    public CompactionState compaction() {
        return compaction;
    }

    /** Applies a COMPACT entry. */
    public void applyCompaction(Entry entry) {
        if (isNew(entry.index())) {
            advance(entry.index(), EntryFrame.appendTimeMs(entry));
            compaction = compaction.after(entry);
        }
    }

    /** Drops the aborted ranges below the end of this replica's durable compacted prefix, which omits their records. */
    public void onCompacted(long endOffset) {
        if (endOffset > compaction.compactedOffset()) {
            compaction = new CompactionState(compaction.boundaryOffset(), compaction.tombstoneOffset(), endOffset);
            isCompactionChanged = true;
            transactions.aborted().dropBefore(endOffset);
        }
    }

    /** Applies an idempotent batch. Skips entries that are redelivered after a restart. */
    public void apply(long producerId, int epoch, boolean isTransactional, WrittenBatch batch) {
        if (!isNew(batch.index())) {
            return;
        }
        advance(batch.index(), batch.appendTimeMs());
        ProducerState before = producers.remove(producerId);
        List<WrittenBatch> batches = new ArrayList<>(ProducerState.MAX_BATCHES);
        if (before != null && before.epoch() == epoch) {
            int kept = Math.min(before.batches().size(), ProducerState.MAX_BATCHES - 1);
            batches.addAll(before.batches()
                    .subList(before.batches().size() - kept, before.batches().size()));
        }
        batches.add(batch);
        producers.put(producerId, new ProducerState(producerId, epoch, batches));
        changed.add(producerId);
        if (isTransactional) {
            transactions.onBatch(producerId, (short) epoch, batch);
        }
        evict();
    }

    boolean hasChanges() {
        return !changed.isEmpty() || isCompactionChanged;
    }

    /** Returns and clears the changes since the previous call. */
    ProducerStateStore.Change takeChange() {
        isCompactionChanged = false;
        return new ProducerStateStore.Change(
                appliedIndex,
                RowChanges.take(changed, producers::get),
                transactions.takeChanges(),
                transactions.aborted().takeChanges(),
                compaction);
    }

    private boolean isNew(long index) {
        return index > appliedIndex;
    }

    private void advance(long index, long appendTimeMs) {
        appliedIndex = index;
        lastAppendTimeMs = appendTimeMs;
        transactions.evict(appendTimeMs);
        evict();
    }

    private boolean hasExpired(ProducerState state) {
        return lastAppendTimeMs - state.last().appendTimeMs() > expiryMs;
    }

    /** Producers with an open transaction do not count toward the limit. */
    private void evict() {
        if (producers.isEmpty()) {
            return;
        }
        Iterator<ProducerState> eldestFirst = producers.values().iterator();
        while (eldestFirst.hasNext()) {
            ProducerState state = eldestFirst.next();
            if (producers.size() - transactions.openCount() <= maxProducers && !hasExpired(state)) {
                return;
            }
            if (!transactions.isOpen(state.producerId())) {
                eldestFirst.remove();
                changed.add(state.producerId());
            }
        }
    }
}
