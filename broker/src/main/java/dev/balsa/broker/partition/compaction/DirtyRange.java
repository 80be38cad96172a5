package dev.balsa.broker.partition.compaction;

import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.PayloadDecompressor;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordCursor;
import dev.balsa.log.CompactedFile;
import dev.balsa.log.entry.CompactedFrames;
import dev.balsa.log.entry.StoredEntry;
import java.io.IOException;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The records that one pass cleans for the first time, and the decision which records of the log survive that pass. The
 * range ends early if its keys exceed the memory limit. Not thread-safe.
 */
final class DirtyRange {
    private static final PayloadDecompressor DECOMPRESSOR = new Decompressor();

    /** Per byte of memory. A position takes a bit in each of the two bit sets, and at most one for the mapping. */
    private static final double POSITIONS_PER_BYTE = 1.0 / 3;

    /** A batch without its obsolete records, and its first tombstone's offset or {@link CompactedFile#NO_TOMBSTONE}. */
    record Cleaned(StoredEntry entry, long tombstoneOffset) {}

    private final long logStartOffset;
    private final long tombstoneHorizon;
    private final long lastOffset;
    private final long startOffset;
    private final RecordPositions positions;
    private final KeyMap keys;

    // Indexed by position. They spare the second read of the range from hashing and decompressing.
    private final BitSet obsolete;
    private final BitSet tombstones;

    private long endOffset;
    private long firstTombstoneOffset;

    /** @param startOffset at least the goal's tombstone horizon */
    DirtyRange(CleaningPass.Goal goal, long startOffset, SipHash hash) {
        this.logStartOffset = goal.logStartOffset();
        this.tombstoneHorizon = goal.tombstoneHorizon();
        this.lastOffset = goal.lastOffset();
        this.startOffset = startOffset;
        this.endOffset = Math.max(startOffset, goal.boundaryOffset());
        int capacity =
                (int) Math.min(endOffset - startOffset, Math.max(1, (long) (goal.memoryBytes() * POSITIONS_PER_BYTE)));
        this.positions = new RecordPositions(capacity);
        this.obsolete = new BitSet(capacity);
        this.tombstones = new BitSet(capacity);
        this.keys = new KeyMap(hash, capacity, goal.memoryBytes() - capacity / Byte.SIZE * 3);
    }

    long heapBytes() {
        return keys.heapBytes() + positions.heapBytes() + (obsolete.size() + tombstones.size()) / Byte.SIZE;
    }

    /** Exclusive. Final once {@link #add} has seen every batch below it. */
    long endOffset() {
        return endOffset;
    }

    /** Notes the keys of the next batch, unless it is aborted. */
    void add(StoredEntry entry) throws InvalidBatchException {
        if (entry.header().isAborted()) {
            return;
        }
        RecordCursor record = new RecordCursor(RecordBatch.of(entry.payload()), DECOMPRESSOR);
        while (record.next() && record.offset() < endOffset) {
            if (record.offset() < startOffset) {
                continue;
            }
            int position = positions.add(record.offset());
            if (position == RecordPositions.FULL || keys.isFull()) {
                endOffset = record.offset();
            } else if (!record.hasKey()) {
                obsolete.set(position, record.offset() != lastOffset);
            } else {
                int previous = keys.put(record, position);
                if (previous != KeyMap.ABSENT) {
                    obsolete.set(previous);
                }
                if (record.isTombstone()) {
                    tombstones.set(position);
                }
            }
        }
    }

    /** False if the file certainly loses no record. */
    boolean mayChange(CompactedFile file) {
        return (endOffset > startOffset && file.baseOffset() < endOffset)
                || file.firstTombstoneOffset() < tombstoneHorizon;
    }

    /** Whether the batch loses a record. */
    boolean changes(StoredEntry entry) throws InvalidBatchException {
        if (entry.header().isAborted()) {
            return entry.header().nextOffset() <= Math.min(endOffset, lastOffset);
        }
        RecordCursor record = new RecordCursor(RecordBatch.of(entry.payload()), DECOMPRESSOR);
        while (record.next()) {
            if (!survives(record)) {
                return true;
            }
        }
        return false;
    }

    /** Returns null if no record of the batch survives. */
    @Nullable
    Cleaned clean(StoredEntry entry) throws InvalidBatchException, IOException {
        if (entry.header().isAborted()) {
            return changes(entry) ? null : new Cleaned(entry, CompactedFile.NO_TOMBSTONE);
        }
        RecordBatch batch = RecordBatch.of(entry.payload());
        if (batch.baseOffset() >= startOffset && batch.nextOffset() <= endOffset) {
            int from = positions.positionOf(batch.baseOffset());
            int to = positions.positionOf(batch.nextOffset());
            int removed = obsolete.get(from, to).cardinality();
            if (removed == batch.recordCount()) {
                return null;
            }
            if (removed == 0) {
                int tombstone = tombstones.get(from, to).nextSetBit(0);
                return new Cleaned(
                        entry, tombstone < 0 ? CompactedFile.NO_TOMBSTONE : positions.offsetAt(from + tombstone));
            }
        }
        firstTombstoneOffset = CompactedFile.NO_TOMBSTONE;
        RecordBatch kept = new RecordCursor(batch, DECOMPRESSOR).retain(this::keep, DirtyRange::compressor);
        if (kept == null) {
            return null;
        }
        boolean isWhole = kept.recordCount() == batch.recordCount();
        return new Cleaned(
                isWhole
                        ? entry
                        : CompactedFrames.withBatch(entry, kept.bytes(), kept.checksum(), kept.maxTimestampMs()),
                firstTombstoneOffset);
    }

    private boolean keep(RecordCursor record) {
        boolean survives = survives(record);
        if (survives && record.isTombstone()) {
            firstTombstoneOffset = Math.min(firstTombstoneOffset, record.offset());
        }
        return survives;
    }

    private boolean survives(RecordCursor record) {
        long offset = record.offset();
        if (offset >= startOffset) {
            return offset >= endOffset || !obsolete.get(positions.positionOf(offset));
        }
        boolean isExpired = record.isTombstone() && offset < tombstoneHorizon;
        return offset >= logStartOffset
                && (offset == lastOffset || (record.hasKey() && !isExpired && !keys.contains(record)));
    }

    private static PayloadCompressor compressor(CompressionType type) {
        return Compressors.of(type, CompressionLevels.DEFAULT).orElseThrow();
    }
}
