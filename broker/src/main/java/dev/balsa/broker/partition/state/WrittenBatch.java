package dev.balsa.broker.partition.state;

import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of an appended idempotent batch, as needed to detect and acknowledge a duplicate.
 *
 * @param index Raft index of its entry
 * @param term Raft term of its entry
 */
public record WrittenBatch(
        int baseSequence, int lastSequence, long baseOffset, long appendTimeMs, long index, int term) {
    public WrittenBatch {
        if (baseSequence < 0 || lastSequence < 0) {
            throw new IllegalArgumentException("sequences " + baseSequence + " to " + lastSequence);
        }
    }

    public static WrittenBatch of(Entry entry, RecordBatch batch) {
        return new WrittenBatch(
                batch.baseSequence(),
                batch.lastSequence(),
                EntryFrame.baseOffset(entry),
                EntryFrame.appendTimeMs(entry),
                entry.index(),
                entry.term());
    }

    /** Returns the batch of an entry if it is from an idempotent producer, or else null. Reads only the header. */
    public static @Nullable RecordBatch idempotentBatch(Entry entry) {
        try {
            RecordBatch batch = entry.kind() == EntryKind.DATA ? RecordBatch.of(EntryFrame.payload(entry)) : null;
            return batch != null && batch.hasProducerId() ? batch : null;
        } catch (InvalidBatchException e) {
            throw new IllegalStateException(
                    entry + " passed its checksum but is not a record batch: " + e.getMessage(), e);
        }
    }

    public long lastOffset() {
        return baseOffset + recordCount() - 1;
    }

    private int recordCount() {
        // Sequences wrap from 2^31-1 to 0, so subtract modulo 2^31.
        return ((lastSequence - baseSequence) & Integer.MAX_VALUE) + 1;
    }
}
