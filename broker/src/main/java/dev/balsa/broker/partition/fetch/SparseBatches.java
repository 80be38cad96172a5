package dev.balsa.broker.partition.fetch;

import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.raft.log.EntryKind;
import java.util.ArrayList;
import java.util.List;

/** Finds the batches of a read that have no record for the reader. */
final class SparseBatches {
    private static final int WINDOW_BYTES = 16 << 10;

    private SparseBatches() {}

    /** Whether any of the entries is a batch without records. */
    static boolean hasGap(List<StoredEntry> entries) {
        for (StoredEntry entry : entries) {
            if (entry.header().isGap()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Replaces the first batch by an empty one if compaction has removed its records from the offset on. A client that
     * takes its position from records would get it again for each of its offsets, and a mirrored batch can have
     * billions. Decompresses, so it does not run on an event loop.
     */
    static StoredEntries from(long offset, StoredEntries read) {
        if (read.list().isEmpty() || !endsBefore(read.list().getFirst(), offset)) {
            return read;
        }
        List<StoredEntry> entries = new ArrayList<>(read.list());
        EntryHeader first = entries.getFirst().header();
        entries.set(
                0,
                StoredEntry.of(EntryFrame.gap(
                        first.index(), first.term(), first.baseOffset(), first.offsetCount(), first.appendTimeMs())));
        return new StoredEntries(entries, read::close);
    }

    private static boolean endsBefore(StoredEntry entry, long offset) {
        if (entry.header().kind() != EntryKind.DATA || entry.header().baseOffset() >= offset) {
            return false;
        }
        try {
            RecordBatch batch = RecordBatch.of(entry.payload());
            if (batch.baseOffset() + batch.recordCount() > offset) {
                return false;
            }
            try (RecordReader reader = new Decompressor().stream(batch, new byte[WINDOW_BYTES])) {
                reader.limitRecordBytes(LargeReadPermit.MAX_REGULAR_BYTES);
                while (reader.hasNext() && reader.lastOffset() < offset) {
                    reader.skip();
                }
                return reader.lastOffset() < offset;
            }
        } catch (InvalidBatchException e) {
            // A batch that is malformed, or too large to examine, goes to the client as it is.
            return false;
        }
    }
}
