package dev.balsa.log.entry;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.log.UnreadableEntry;
import java.nio.ByteBuffer;

/**
 * The state that the next entry inherits from its predecessor. If that entry was deleted, the state comes from {@link
 * SnapshotMetadata#context}: four big-endian 8-byte numbers, or empty for a log that starts at index 1.
 *
 * @param nextOffset offset of the next record
 * @param appendTimeMs lower bound for later append times; 0 if unknown
 * @param logStartOffset as set by control entries; 0 if unset or unknown
 * @param segmentBytes likewise
 */
public record AppendState(long nextOffset, long appendTimeMs, long logStartOffset, long segmentBytes) {
    private static final int ENCODED_BYTES = 32;
    private static final AppendState INITIAL = new AppendState(0, 0);

    public AppendState(long nextOffset, long appendTimeMs) {
        this(nextOffset, appendTimeMs, 0, 0);
    }

    /** @throws IllegalArgumentException if the snapshot metadata was not produced by {@link #encode} */
    public static AppendState after(Predecessor previous) {
        return switch (previous) {
            case Entry entry -> new AppendState(EntryFrame.nextOffset(entry), EntryFrame.appendTimeMs(entry));
            case UnreadableEntry entry -> decode(entry.context());
            case SnapshotMetadata snapshot -> decode(snapshot.context());
        };
    }

    private static AppendState decode(byte[] detail) {
        if (detail.length == 0) {
            return INITIAL;
        }
        if (detail.length != ENCODED_BYTES) {
            throw new IllegalArgumentException("the append state in snapshot metadata must have " + ENCODED_BYTES
                    + " bytes, not " + detail.length);
        }
        ByteBuffer in = ByteBuffer.wrap(detail);
        AppendState state = new AppendState(in.getLong(), in.getLong(), in.getLong(), in.getLong());
        if (state.nextOffset < 0 || state.logStartOffset < 0 || state.segmentBytes < 0) {
            throw new IllegalArgumentException("the append state in snapshot metadata is out of range: " + state);
        }
        return state;
    }

    public byte[] encode() {
        return ByteBuffer.allocate(ENCODED_BYTES)
                .putLong(nextOffset)
                .putLong(appendTimeMs)
                .putLong(logStartOffset)
                .putLong(segmentBytes)
                .array();
    }
}
