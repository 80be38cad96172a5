package dev.balsa.broker.partition.state;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The aborted transactions of a partition that end after its log start offset. Only the event loop modifies them.
 * {@link #between} is thread-safe, and complete for offsets below a last stable offset that the caller read earlier.
 */
public final class AbortedTransactions {
    private static final int CHUNK_BYTES = 1 << 10;
    /** The estimated heap for a chunk's objects and map node. */
    private static final int CHUNK_OVERHEAD_BYTES = 100;

    private final NavigableMap<Long, AbortedChunk> chunks = new ConcurrentSkipListMap<>();
    private final Set<Long> changed = new LinkedHashSet<>();
    private long sizeBytes;
    private long endOffset;

    public AbortedTransactions(List<AbortedChunk> saved) {
        saved.forEach(this::put);
        changed.clear();
    }

    /** Returns the aborted batches from {@code fromOffset} to {@code toOffset}, exclusive. */
    public AbortedBatches between(long fromOffset, long toOffset) {
        AbortedBatches found = new AbortedBatches();
        Long firstKey = chunks.floorKey(fromOffset);
        for (AbortedChunk chunk :
                chunks.tailMap(firstKey == null ? fromOffset : firstKey, true).values()) {
            if (chunk.firstOffset() < toOffset && chunk.endOffset() > fromOffset) {
                chunk.forEach(range -> {
                    if (range.firstOffset() < toOffset && range.endOffset() > fromOffset) {
                        found.add(range);
                    }
                });
            }
            if (chunk.stableOffset() >= toOffset) {
                break;
            }
        }
        return found;
    }

    /** No record from this offset on is aborted. Event loop only. */
    public long endOffset() {
        return endOffset;
    }

    /** The estimated heap size, which exceeds the size in a snapshot. Event loop only. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /** @param stableOffset the last stable offset after the range's marker */
    public void add(AbortedRange range, long stableOffset) {
        AbortedChunk last = chunks.isEmpty() ? null : chunks.lastEntry().getValue();
        // Ranges with the same end offset stay together, so that keys are unique.
        if (last == null || (last.sizeBytes() >= CHUNK_BYTES && range.endOffset() > last.endOffset())) {
            put(AbortedChunk.of(range, stableOffset));
        } else {
            put(last.with(range, stableOffset));
        }
    }

    void dropBefore(long logStartOffset) {
        while (!chunks.isEmpty() && chunks.firstEntry().getValue().endOffset() <= logStartOffset) {
            AbortedChunk dropped = chunks.pollFirstEntry().getValue();
            sizeBytes -= heapBytes(dropped);
            changed.add(dropped.key());
        }
    }

    public List<AbortedChunk> all() {
        return List.copyOf(chunks.values());
    }

    /** Returns and clears the changes since the previous call. */
    List<StateRow> takeChanges() {
        List<StateRow> rows = changed.stream()
                .map(key -> chunks.containsKey(key) ? chunks.get(key).toRow() : AbortedChunk.removal(key))
                .toList();
        changed.clear();
        return rows;
    }

    /** Returns the aborted transactions of a log that ends at this offset. */
    List<AbortedChunk> truncatedTo(long offset) {
        var kept = new AbortedTransactions(chunks.values().stream()
                .filter(chunk -> chunk.endOffset() <= offset)
                .toList());
        for (AbortedChunk chunk : chunks.values()) {
            if (chunk.endOffset() > offset) {
                chunk.forEach(range -> {
                    if (range.firstOffset() < offset) {
                        // A stable offset of 0 never ends a search early. The next abort in the chunk replaces it.
                        kept.add(
                                new AbortedRange(
                                        range.producerId(), range.firstOffset(), Math.min(range.endOffset(), offset)),
                                0);
                    }
                });
            }
        }
        return kept.all();
    }

    private void put(AbortedChunk chunk) {
        AbortedChunk replaced = chunks.put(chunk.key(), chunk);
        sizeBytes += heapBytes(chunk) - (replaced == null ? 0 : heapBytes(replaced));
        endOffset = Math.max(endOffset, chunk.endOffset());
        changed.add(chunk.key());
    }

    private static long heapBytes(AbortedChunk chunk) {
        return (long) chunk.sizeBytes() + CHUNK_OVERHEAD_BYTES;
    }
}
