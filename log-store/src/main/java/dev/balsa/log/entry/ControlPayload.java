package dev.balsa.log.entry;

import dev.balsa.raft.log.Entry;
import java.nio.ByteBuffer;

/**
 * Encodes the payloads of LOG_START and ROLL entries: 8 big-endian bytes, or none. A malformed payload may still be
 * committed, so every replica ignores it alike.
 */
public final class ControlPayload {
    private ControlPayload() {}

    /**
     * Encodes a LOG_START payload.
     *
     * @param startOffset the new log start offset; ignored unless above the current one
     */
    public static byte[] logStart(long startOffset) {
        return number(startOffset);
    }

    /** Encodes a ROLL payload that also sets the segment size in bytes. */
    public static byte[] roll(long segmentBytes) {
        return number(segmentBytes);
    }

    /** Encodes a plain ROLL payload. */
    public static byte[] roll() {
        return new byte[0];
    }

    /** The log start offset that the entry sets, or -1. */
    public static long logStart(Entry entry) {
        return entry.kind() == ControlKinds.LOG_START ? positive(entry) : -1;
    }

    /** The segment size that the entry sets, or -1. */
    public static long segmentBytes(Entry entry) {
        return entry.kind() == ControlKinds.ROLL ? positive(entry) : -1;
    }

    private static byte[] number(long value) {
        if (value <= 0) {
            throw new IllegalArgumentException("value must be positive: " + value);
        }
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    private static long positive(Entry entry) {
        ByteBuffer payload = EntryFrame.payload(entry);
        long value = payload.remaining() == Long.BYTES ? payload.getLong() : -1;
        return value > 0 ? value : -1;
    }
}
