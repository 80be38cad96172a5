package dev.balsa.broker.partition.state;

import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The progress of compaction, which is saved with the partition's state. All offsets only grow.
 *
 * @param boundaryOffset from committed entries: records below it are to be compacted
 * @param tombstoneOffset from committed entries: tombstones below it may be removed
 * @param copyOffset from committed entries: records below it are to be copied to the prefix even if they are not
 *     compacted, so that their segments and the queue state in them can be deleted
 * @param compactedOffset aborted ranges below it are dropped, so the state is valid only with a compacted prefix up to
 *     there
 */
public record CompactionState(long boundaryOffset, long tombstoneOffset, long copyOffset, long compactedOffset) {
    public static final CompactionState NONE = new CompactionState(0, 0, 0, 0);

    private static final int TAG = 3;
    private static final int PAYLOAD_BYTES = 3 * Long.BYTES;
    private static final int ENCODED_BYTES = 4 * Long.BYTES;

    /** Encodes the payload of a COMPACT entry. */
    public static byte[] payload(long boundaryOffset, long tombstoneOffset, long copyOffset) {
        return ByteBuffer.allocate(PAYLOAD_BYTES)
                .putLong(boundaryOffset)
                .putLong(tombstoneOffset)
                .putLong(copyOffset)
                .array();
    }

    /** The offset up to which the prefix is to replace the segments. */
    public long endOffset() {
        return Math.max(boundaryOffset, copyOffset);
    }

    /** Whether the partition has a prefix or is to get one, even if that only holds copies. */
    public boolean isCompacted() {
        return endOffset() > 0 || compactedOffset > 0;
    }

    /** @throws IllegalArgumentException if the row is malformed */
    public static CompactionState of(SavedState saved) {
        return saved.table(TAG).findFirst().map(row -> decode(row.value())).orElse(NONE);
    }

    public List<StateRow> toRows() {
        return isCompacted() ? List.of(new StateRow(TAG, 0, this::encode)) : List.of();
    }

    /**
     * Withdraws the targets beyond the end of a truncated log. They would let the cleaner pass the last stable offset
     * of new records.
     */
    CompactionState truncatedTo(long endOffset) {
        long boundary = boundaryOffset <= endOffset ? boundaryOffset : compactedOffset;
        return new CompactionState(
                boundary,
                Math.min(tombstoneOffset, boundary),
                copyOffset <= endOffset ? copyOffset : compactedOffset,
                compactedOffset);
    }

    /** Applies a COMPACT entry. A malformed one has no effect. */
    CompactionState after(Entry entry) {
        ByteBuffer payload = EntryFrame.payload(entry);
        if (payload.remaining() != PAYLOAD_BYTES
                || Math.max(payload.getLong(0), payload.getLong(2 * Long.BYTES)) > EntryFrame.nextOffset(entry)) {
            return this;
        }
        return new CompactionState(
                Math.max(boundaryOffset, payload.getLong()),
                Math.max(tombstoneOffset, payload.getLong()),
                Math.max(copyOffset, payload.getLong()),
                compactedOffset);
    }

    private byte[] encode() {
        return ByteBuffer.allocate(ENCODED_BYTES)
                .putLong(boundaryOffset)
                .putLong(tombstoneOffset)
                .putLong(copyOffset)
                .putLong(compactedOffset)
                .array();
    }

    /** @throws IllegalArgumentException if the length is wrong */
    private static CompactionState decode(byte[] bytes) {
        if (bytes.length != ENCODED_BYTES) {
            throw new IllegalArgumentException("a compaction state cannot have " + bytes.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new CompactionState(in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }
}
