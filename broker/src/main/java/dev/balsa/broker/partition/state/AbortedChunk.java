package dev.balsa.broker.partition.state;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive aborted transactions in marker order, delta-encoded to a few bytes each. The unit in which they are
 * stored and dropped. Immutable.
 *
 * <p>Big-endian: version u8, then {@link #key}, {@link #firstOffset}, {@link #endOffset}, {@link #stableOffset} and the
 * last range's producer id as u64. Each range is three zig-zag varints: its producer id and end offset, each less that
 * of the previous range or 0, and its length.
 */
public final class AbortedChunk {
    private static final int TAG = 2;
    private static final byte FORMAT_VERSION = 1;
    private static final int KEY = 1;
    private static final int FIRST_OFFSET = KEY + 8;
    private static final int END_OFFSET = FIRST_OFFSET + 8;
    private static final int STABLE_OFFSET = END_OFFSET + 8;
    private static final int LAST_PRODUCER_ID = STABLE_OFFSET + 8;
    private static final int HEADER_BYTES = LAST_PRODUCER_ID + 8;
    private static final int MAX_RANGE_BYTES = 3 * 10;

    private final byte[] bytes;

    private AbortedChunk(byte[] bytes) {
        this.bytes = bytes;
    }

    static AbortedChunk of(AbortedRange range, long stableOffset) {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES)
                .put(0, FORMAT_VERSION)
                .putLong(KEY, range.endOffset())
                .putLong(FIRST_OFFSET, range.firstOffset());
        return new AbortedChunk(header.array()).with(range, stableOffset);
    }

    /** Returns a copy with one more range. */
    AbortedChunk with(AbortedRange range, long stableOffset) {
        ByteBuffer out = ByteBuffer.allocate(bytes.length + MAX_RANGE_BYTES)
                .put(bytes)
                .putLong(FIRST_OFFSET, Math.min(firstOffset(), range.firstOffset()))
                .putLong(END_OFFSET, range.endOffset())
                .putLong(STABLE_OFFSET, stableOffset)
                .putLong(LAST_PRODUCER_ID, range.producerId());
        putVarint(out, range.producerId() - field(LAST_PRODUCER_ID));
        putVarint(out, range.endOffset() - endOffset());
        putVarint(out, range.endOffset() - range.firstOffset());
        return new AbortedChunk(Arrays.copyOf(out.array(), out.position()));
    }

    /** The end offset of the first range, which identifies the chunk within its partition. */
    long key() {
        return field(KEY);
    }

    /** The lowest first offset of any range. */
    long firstOffset() {
        return field(FIRST_OFFSET);
    }

    /** The end offset of the last range. */
    long endOffset() {
        return field(END_OFFSET);
    }

    /** The last stable offset after the last range's marker. No range of a later chunk starts before it. */
    long stableOffset() {
        return field(STABLE_OFFSET);
    }

    int sizeBytes() {
        return bytes.length;
    }

    public void forEach(Consumer<AbortedRange> action) {
        ByteBuffer in = ByteBuffer.wrap(bytes).position(HEADER_BYTES);
        long producerId = 0;
        long endOffset = 0;
        while (in.hasRemaining()) {
            producerId += readVarint(in);
            endOffset += readVarint(in);
            action.accept(new AbortedRange(producerId, endOffset - readVarint(in), endOffset));
        }
    }

    public StateRow toRow() {
        return new StateRow(TAG, key(), this::encode);
    }

    static StateRow removal(long key) {
        return StateRow.removal(TAG, key);
    }

    /** @throws IllegalArgumentException if a row is malformed */
    public static List<AbortedChunk> allOf(SavedState saved) {
        return saved.table(TAG).map(row -> decode(row.value())).toList();
    }

    byte[] encode() {
        return bytes.clone();
    }

    /** @throws IllegalArgumentException if the bytes are malformed */
    static AbortedChunk decode(byte[] bytes) {
        if (bytes.length <= HEADER_BYTES || bytes[0] != FORMAT_VERSION) {
            throw new IllegalArgumentException("malformed aborted transactions: " + bytes.length + " bytes");
        }
        AbortedChunk chunk = new AbortedChunk(bytes.clone());
        chunk.forEach(_ -> {});
        return chunk;
    }

    private long field(int position) {
        return ByteBuffer.wrap(bytes).getLong(position);
    }

    private static void putVarint(ByteBuffer out, long value) {
        long bits = (value << 1) ^ (value >> 63);
        for (; (bits & ~0x7FL) != 0; bits >>>= 7) {
            out.put((byte) (bits | 0x80));
        }
        out.put((byte) bits);
    }

    private static long readVarint(ByteBuffer in) {
        long bits = 0;
        for (int shift = 0; shift < Long.SIZE && in.hasRemaining(); shift += 7) {
            byte next = in.get();
            bits |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return (bits >>> 1) ^ -(bits & 1);
            }
        }
        throw new IllegalArgumentException("malformed aborted transactions: a varint does not end");
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof AbortedChunk chunk && Arrays.equals(bytes, chunk.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }
}
