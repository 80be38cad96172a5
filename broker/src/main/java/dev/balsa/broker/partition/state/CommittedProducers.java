package dev.balsa.broker.partition.state;

import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.queue.state.QueueStates;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.broker.tiering.TieredPayload;
import dev.balsa.raft.log.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The idempotent producer state derived from committed entries. Does not validate batches; that happens before the
 * append. A producer is remembered until it expires, however many there are, and never expires while it has an open
 * transaction. Replicas differ only in when they remove expired rows. Event loop only.
 */
public final class CommittedProducers {
    private final long expiryMs;
    private final ProducerRows rows;
    private CommittedTransactions transactions;
    private long appliedIndex;
    private long lastAppendTimeMs;
    private CompactionState compaction = CompactionState.NONE;
    private boolean isCompactionChanged;
    private RemoteSegments remote = RemoteSegments.NONE;
    private RemoteSegments savedRemote = RemoteSegments.NONE;
    private @Nullable QueueStates queues;
    private long queuesLostOffset;
    private long savedQueuesLostOffset;

    /** @param store reads a saved row by its {@linkplain ProducerRow#key key} */
    public CommittedProducers(
            long expiryMs, PartitionStateStore.Saved saved, LongFunction<@Nullable ProducerRow> store) {
        this.expiryMs = expiryMs;
        this.rows = new ProducerRows(store);
        this.transactions = new CommittedTransactions(rows, saved);
        load(saved);
    }

    /** Replaces the state with one that is stored. */
    public void restore(PartitionStateStore.Saved saved) {
        transactions = new CommittedTransactions(rows, saved);
        load(saved);
    }

    private void load(PartitionStateStore.Saved saved) {
        appliedIndex = saved.appliedIndex();
        compaction = saved.compaction();
        remote = saved.remote();
        savedRemote = remote;
        queues = saved.queues().rows().isEmpty() ? null : saved.queues().decode();
        queuesLostOffset = saved.queues().lostOffset();
        savedQueuesLostOffset = queuesLostOffset;
        rows.restore(saved);
        lastAppendTimeMs = saved.producers().stream()
                .max(Comparator.comparingLong(ProducerState::index))
                .map(ProducerState::appendTimeMs)
                .orElse(0L);
    }

    public long appliedIndex() {
        return appliedIndex;
    }

    /** The append time of the last entry that was applied since the state was loaded. */
    public long lastAppendTimeMs() {
        return lastAppendTimeMs;
    }

    /** The result is replaced when a snapshot is restored. */
    public CommittedTransactions transactions() {
        return transactions;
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

    /** Returns the part of the state that is in the heap. It overrides the rows of the store. */
    PartitionStateStore.Saved snapshot() {
        return snapshot(List.of());
    }

    /** Like {@link #snapshot()}, with the current values of further rows. */
    PartitionStateStore.Saved snapshot(List<Long> moreKeys) {
        Map<Long, ProducerRow> byKey = new LinkedHashMap<>();
        Stream.of(
                        rows.resident().stream(),
                        transactions.openRows().stream(),
                        moreKeys.stream().flatMap(key -> Stream.ofNullable(rows.find(key))))
                .<ProducerRow>flatMap(part -> part)
                .forEach(row -> byKey.put(row.key(), row));
        return PartitionStateStore.Saved.of(
                        appliedIndex,
                        byKey.values(),
                        rows.hasEvicted() ? Math.max(1, rows.count() - byKey.size()) : 0,
                        transactions.aborted().all(),
                        compaction)
                .withRemote(remote)
                .withQueues(captureQueues());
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
            remote = remote.startingAt(logStartOffset);
            if (logStartOffset >= queuesLostOffset) {
                forgetQueueLoss();
            }
        }
    }

    /** The result is replaced when a snapshot is restored. */
    public QueueStates queues() {
        if (queues == null) {
            queues = new QueueStates();
        }
        return queues;
    }

    /** Whether any queue has state in this partition. */
    public boolean hasQueues() {
        return queues != null && !queues.isEmpty();
    }

    public SavedQueues captureQueues() {
        return queues == null
                ? new SavedQueues(List.of(), queuesLostOffset)
                : SavedQueues.of(queues.capture(), queuesLostOffset);
    }

    /** As {@link SavedQueues#lostOffset}. */
    public long queuesLostOffset() {
        return queuesLostOffset;
    }

    /** Call it once the loss affects no queue. */
    public void forgetQueueLoss() {
        queuesLostOffset = 0;
    }

    /** Applies a SHARE entry. */
    public void applyShare(Entry entry) {
        if (isNew(entry.index())) {
            advance(entry.index(), EntryFrame.appendTimeMs(entry));
            var changes = EntryFrame.payload(entry);
            if (changes.hasRemaining()) {
                queues().apply(changes);
            } else {
                // A restore has emptied the entry, and the state that covered it is gone.
                queuesLostOffset = Math.max(queuesLostOffset, EntryFrame.baseOffset(entry));
            }
        }
    }

    public RemoteSegments remote() {
        return remote;
    }

    /** Applies a TIERED entry. */
    public void applyTiered(Entry entry) {
        if (isNew(entry.index())) {
            advance(entry.index(), EntryFrame.appendTimeMs(entry));
            remote = remote.after(TieredPayload.decode(entry));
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
            // Leaders compact only untiered logs, which tells a replica that has lost its state what precedes its log.
            remote = RemoteSegments.NONE;
        }
    }

    /** Drops the aborted ranges below the end of this replica's durable compacted prefix, which omits or marks them. */
    public void onCompacted(long endOffset) {
        if (endOffset > compaction.compactedOffset()) {
            compaction = new CompactionState(
                    compaction.boundaryOffset(), compaction.tombstoneOffset(), compaction.copyOffset(), endOffset);
            isCompactionChanged = true;
            remote = RemoteSegments.NONE;
            transactions.aborted().dropBefore(endOffset);
        }
    }

    /** Applies an idempotent batch. Skips entries that are redelivered after a restart. */
    public void apply(long producerId, int epoch, boolean isTransactional, WrittenBatch batch) {
        if (!isNew(batch.index())) {
            return;
        }
        advance(batch.index(), batch.appendTimeMs());
        ProducerRow row = rows.find(producerId);
        ProducerState before = unlessExpired(row);
        List<WrittenBatch> batches = new ArrayList<>(ProducerState.MAX_BATCHES);
        if (before != null && before.epoch() == epoch) {
            int kept = Math.min(before.batches().size(), ProducerState.MAX_BATCHES - 1);
            batches.addAll(before.batches()
                    .subList(before.batches().size() - kept, before.batches().size()));
        }
        batches.add(batch);
        rows.put(row, new ProducerState(producerId, epoch, batches));
        if (isTransactional) {
            transactions.onBatch(producerId, (short) epoch, batch);
        }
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

    boolean hasChanges() {
        return rows.hasChanges() || isCompactionChanged || hasQueueChanges();
    }

    private boolean hasQueueChanges() {
        return queuesLostOffset != savedQueuesLostOffset || (queues != null && queues.hasChanges());
    }

    /** Returns and clears the changes since the previous call. */
    PartitionStateStore.Change takeChange() {
        isCompactionChanged = false;
        RemoteSegments remoteBefore = savedRemote;
        savedRemote = remote;
        SavedQueues changedQueues = hasQueueChanges() ? SavedQueues.of(queues().takeChanges(), queuesLostOffset) : null;
        savedQueuesLostOffset = queuesLostOffset;
        return new PartitionStateStore.Change(
                appliedIndex,
                rows.takeChanges(),
                transactions.aborted().takeChanges(),
                compaction,
                remoteBefore,
                remote,
                changedQueues);
    }

    private boolean isNew(long index) {
        return index > appliedIndex;
    }

    private void advance(long index, long appendTimeMs) {
        appliedIndex = index;
        lastAppendTimeMs = appendTimeMs;
    }
}
