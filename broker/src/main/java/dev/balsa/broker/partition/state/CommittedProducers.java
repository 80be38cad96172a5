package dev.balsa.broker.partition.state;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The section with the idempotent producers of a partition and their transactions. Does not validate batches; that
 * happens before the append. A producer is remembered until it expires, however many there are, and never expires while
 * it has an open transaction. Replicas differ only in when they remove expired rows. Event loop only.
 */
public final class CommittedProducers implements StateSection {
    private final long expiryMs;
    private final ProducerRows rows;
    private final ProducerOwners owners;
    private CommittedTransactions transactions;
    private long lastAppendTimeMs;

    /** @param store has the rows that are evicted from the heap */
    public CommittedProducers(long expiryMs, PartitionStateStore store, RaftGroupId group) {
        this.expiryMs = expiryMs;
        this.rows = new ProducerRows(store, group);
        this.owners = new ProducerOwners(expiryMs);
        this.transactions = new CommittedTransactions(rows, List.of(), List.of(), 0);
    }

    /** The append time of the last entry that was applied since the state was loaded. */
    public long lastAppendTimeMs() {
        return lastAppendTimeMs;
    }

    /** The result is replaced when a snapshot is restored. */
    public CommittedTransactions transactions() {
        return transactions;
    }

    public ProducerOwners owners() {
        return owners;
    }

    ProducerRows rows() {
        return rows;
    }

    /** Returns the producer's state, or null if it is unknown or expired. */
    public @Nullable ProducerState find(long producerId) {
        return unlessExpired(rows.find(producerId));
    }

    /** @param maxIdle limits the producers without an open transaction */
    public ProducerListing list(int maxIdle) {
        return new ProducerListing(rows, transactions, lastAppendTimeMs - expiryMs, maxIdle);
    }

    private @Nullable ProducerState unlessExpired(@Nullable ProducerRow row) {
        return row instanceof ProducerState state
                        && (lastAppendTimeMs - state.appendTimeMs() <= expiryMs
                                || transactions.isOpen(state.producerId()))
                ? state
                : null;
    }

    @Override
    public void apply(Entry entry) {
        lastAppendTimeMs = EntryFrame.appendTimeMs(entry);
        RecordBatch batch = WrittenBatch.idempotentBatch(entry);
        TransactionMarker marker = MarkerPayload.decode(entry);
        if (batch != null) {
            onBatch(batch, WrittenBatch.of(entry, batch));
        } else if (marker != null) {
            transactions.onMarker(marker, entry.index(), lastAppendTimeMs, EntryFrame.nextOffset(entry));
        } else if (entry.kind() == ControlKinds.LOG_START) {
            transactions.aborted().dropBefore(ControlPayload.logStart(entry));
        }
    }

    private void onBatch(RecordBatch batch, WrittenBatch written) {
        ProducerRow row = rows.find(batch.producerId());
        ProducerState before = unlessExpired(row);
        List<WrittenBatch> batches = new ArrayList<>(ProducerState.MAX_BATCHES);
        if (before != null && before.epoch() == batch.producerEpoch()) {
            int kept = Math.min(before.batches().size(), ProducerState.MAX_BATCHES - 1);
            batches.addAll(before.batches()
                    .subList(before.batches().size() - kept, before.batches().size()));
        }
        batches.add(written);
        rows.put(row, new ProducerState(batch.producerId(), batch.producerEpoch(), batches));
        owners.onApplied(row, written, batch.isTransactional());
        if (batch.isTransactional()) {
            transactions.onBatch(batch.producerId(), batch.producerEpoch(), written);
        }
    }

    /** Drops the aborted ranges that the compacted prefix makes obsolete: it omits or marks their batches. */
    @Override
    public void onCompacted(long endOffset) {
        transactions.aborted().dropBefore(endOffset);
    }

    /**
     * Removes those of these rows that were last written before {@code cutoffMs}.
     *
     * @param candidates may be outdated
     */
    void expire(List<ProducerRow> candidates, long cutoffMs) {
        for (ProducerRow candidate : candidates) {
            ProducerRow row = candidate.appendTimeMs() < cutoffMs ? rows.find(candidate.key()) : candidate;
            if (row == null) {
                continue;
            }
            if (row.appendTimeMs() < cutoffMs && !transactions.isOpen(row.producerId())) {
                rows.remove(row.key());
                if (row instanceof TransactionState state) {
                    transactions.onForgotten(state);
                }
            } else {
                rows.noteRetained(row.appendTimeMs());
            }
        }
    }

    /** The heap of the rows and of the open transactions. */
    long residentBytes() {
        return rows.residentBytes() + (long) TransactionState.HEAP_BYTES * transactions.openCount();
    }

    @Override
    public boolean hasChanges() {
        return rows.hasChanges();
    }

    @Override
    public List<StateRow> takeChanges() {
        return Stream.concat(rows.takeChanges().stream(), transactions.aborted().takeChanges().stream())
                .toList();
    }

    /** Omits the evicted rows. */
    @Override
    public List<StateRow> capture() {
        return Stream.concat(
                        residentAnd(List.of()).stream().map(ProducerRow::toRow),
                        transactions.aborted().all().stream().map(AbortedChunk::toRow))
                .toList();
    }

    /** Omits the evicted rows that do not change. A compacted prefix has neither open nor aborted transactions. */
    @Override
    public List<StateRow> captureTruncated(Truncation truncation) throws IOException {
        if (truncation.isEmpty()) {
            return List.of();
        }
        long lastIndex = truncation.lastIndex();
        List<StateRow> truncated = new ArrayList<>();
        for (ProducerRow row : residentAnd(rows.evictedKeysAfter(lastIndex))) {
            ProducerRow kept = switch (row) {
                case ProducerState producer -> producer.truncatedTo(lastIndex);
                case TransactionState transaction -> transaction.truncatedTo(lastIndex, truncation.endOffset());
            };
            truncated.add(kept == null ? StateRow.removal(ProducerRow.TAG, row.key()) : kept.toRow());
        }
        transactions.aborted().truncatedTo(truncation.endOffset()).forEach(chunk -> truncated.add(chunk.toRow()));
        return truncated;
    }

    private Collection<ProducerRow> residentAnd(List<Long> moreKeys) {
        Map<Long, ProducerRow> byKey = new LinkedHashMap<>();
        rows.resident().forEach(row -> byKey.put(row.key(), row));
        transactions.openRows().forEach(row -> byKey.put(row.key(), row));
        moreKeys.stream().flatMap(key -> Stream.ofNullable(rows.find(key))).forEach(row -> byKey.put(row.key(), row));
        return byKey.values();
    }

    @Override
    public void restore(SavedState saved) {
        List<ProducerRow> loaded =
                saved.table(ProducerRow.TAG).map(ProducerRow::of).toList();
        transactions = new CommittedTransactions(rows, loaded, AbortedChunk.allOf(saved), saved.appliedIndex());
        rows.restore(loaded, saved.evictedRows());
        lastAppendTimeMs = loaded.stream()
                .filter(ProducerState.class::isInstance)
                .max(Comparator.comparingLong(ProducerRow::index))
                .map(ProducerRow::appendTimeMs)
                .orElse(0L);
    }
}
