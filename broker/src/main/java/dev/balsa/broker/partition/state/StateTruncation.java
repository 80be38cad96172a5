package dev.balsa.broker.partition.state;

import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.partition.state.PartitionStateStore.Saved;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Adapts producer state to the log that a forced recovery keeps. A snapshot's state reflects entries that the follower
 * has yet to receive, and these can be lost with the leader.
 */
public final class StateTruncation {
    private StateTruncation() {}

    /** @param removedKeys the rows of producers whose batches are all lost */
    public record Result(Saved state, List<Long> removedKeys) {}

    /**
     * Removes the lost entries from the state. A transaction that they ended keeps its outcome, so that aborted records
     * stay hidden.
     *
     * @param lastIndex the last entry that is kept
     * @param endOffset the offset after its last record
     */
    public static Result truncate(
            CommittedProducers producers, PartitionStateSaver saver, long lastIndex, long endOffset) throws IOException {
        Saved state = producers.snapshot(saver.evictedKeysAfter(lastIndex));
        List<Long> removedKeys = state.producers().stream()
                .filter(producer -> producer.batches().getFirst().index() > lastIndex)
                .map(ProducerState::key)
                .toList();
        return new Result(truncate(state, lastIndex, endOffset), removedKeys);
    }

    private static Saved truncate(Saved state, long lastIndex, long endOffset) {
        return new Saved(
                lastIndex,
                producers(state.producers(), lastIndex),
                state.transactions().stream()
                        .map(transaction -> transaction(transaction, lastIndex, endOffset))
                        .toList(),
                aborted(state.aborted(), endOffset),
                compaction(state.compaction(), endOffset),
                state.remote().truncatedTo(endOffset),
                state.queues().truncatedTo(endOffset),
                state.evictedRows());
    }

    /** Returns the state of an empty log after a compacted prefix, which has neither open nor aborted transactions. */
    public static Saved afterPrefix(SavedQueues queues, long lastIndex, long prefixEndOffset) {
        return new Saved(
                        lastIndex,
                        List.of(),
                        List.of(),
                        List.of(),
                        new CompactionState(0, 0, prefixEndOffset, prefixEndOffset),
                        0)
                .withQueues(queues.truncatedTo(prefixEndOffset));
    }

    private static List<ProducerState> producers(List<ProducerState> producers, long lastIndex) {
        List<ProducerState> kept = new ArrayList<>();
        for (ProducerState producer : producers) {
            List<WrittenBatch> batches = producer.batches().stream()
                    .filter(batch -> batch.index() <= lastIndex)
                    .toList();
            if (!batches.isEmpty()) {
                kept.add(new ProducerState(producer.producerId(), producer.epoch(), batches));
            }
        }
        return kept;
    }

    private static TransactionState transaction(TransactionState state, long lastIndex, long endOffset) {
        OpenTransaction open = state.open();
        return new TransactionState(
                state.producerId(),
                open == null || open.firstOffset() >= endOffset ? null : open,
                state.endedEpoch(),
                state.endedNumber(),
                Math.min(state.index(), lastIndex),
                state.appendTimeMs());
    }

    private static List<AbortedChunk> aborted(List<AbortedChunk> chunks, long endOffset) {
        AbortedTransactions kept = new AbortedTransactions(
                chunks.stream().filter(chunk -> chunk.endOffset() <= endOffset).toList());
        for (AbortedChunk chunk : chunks) {
            if (chunk.endOffset() > endOffset) {
                chunk.forEach(range -> {
                    if (range.firstOffset() < endOffset) {
                        // A stable offset of 0 never ends a search early. The next abort in the chunk replaces it.
                        kept.add(
                                new AbortedRange(
                                        range.producerId(),
                                        range.firstOffset(),
                                        Math.min(range.endOffset(), endOffset)),
                                0);
                    }
                });
            }
        }
        return kept.all();
    }

    /** A boundary in the lost entries would let the cleaner pass the last stable offset of new records. */
    private static CompactionState compaction(CompactionState state, long endOffset) {
        long boundaryOffset = state.boundaryOffset() <= endOffset ? state.boundaryOffset() : state.compactedOffset();
        return new CompactionState(
                boundaryOffset,
                Math.min(state.tombstoneOffset(), boundaryOffset),
                state.copyOffset() <= endOffset ? state.copyOffset() : state.compactedOffset(),
                state.compactedOffset());
    }
}
