package dev.balsa.common.record;

import java.nio.ByteBuffer;

/** Sets the header fields of an encoded batch that are assigned after it is built. */
public final class BatchStamp {
    private BatchStamp() {}

    /**
     * Sets the base offset and leader epoch, which the checksum does not cover.
     *
     * @param start position of the batch in {@code bytes}
     */
    public static void leader(byte[] bytes, int start, long baseOffset, int leaderEpoch) {
        leader(ByteBuffer.wrap(bytes), start, baseOffset, leaderEpoch);
    }

    /** As {@link #leader(byte[], int, long, int)}; {@code start} is absolute, the buffer's position does not matter. */
    public static void leader(ByteBuffer bytes, int start, long baseOffset, int leaderEpoch) {
        bytes.putLong(start + BatchLayout.BASE_OFFSET, baseOffset);
        bytes.putInt(start + BatchLayout.LEADER_EPOCH, leaderEpoch);
    }

    /**
     * Sets the producer fields and recomputes the checksum.
     *
     * @param batch exactly one batch from position to limit, writable
     */
    public static void producer(ByteBuffer batch, ProducerStamp stamp) {
        int start = batch.position();
        stamp.writeTo(batch, start);
        int attributes = batch.getShort(start + BatchLayout.ATTRIBUTES) & ~BatchLayout.TRANSACTIONAL_BIT;
        int flag = stamp.transactional() ? BatchLayout.TRANSACTIONAL_BIT : 0;
        batch.putShort(start + BatchLayout.ATTRIBUTES, (short) (attributes | flag));
        batch.putInt(start + BatchLayout.CRC, RecordBatch.computeChecksum(batch));
    }

    /**
     * Returns a copy of a batch with another timestamp type and maximum timestamp, and without unused attribute bits.
     * The records are not touched.
     *
     * @param batch exactly one batch from position to limit
     */
    public static ByteBuffer withTimestamp(ByteBuffer batch, boolean isLogAppendTime, long maxTimestampMs) {
        ByteBuffer copy =
                ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
        int kept = copy.getShort(BatchLayout.ATTRIBUTES) & BatchLayout.KNOWN_BITS & ~BatchLayout.LOG_APPEND_TIME_BIT;
        copy.putShort(
                BatchLayout.ATTRIBUTES, (short) (isLogAppendTime ? kept | BatchLayout.LOG_APPEND_TIME_BIT : kept));
        copy.putLong(BatchLayout.MAX_TIMESTAMP, maxTimestampMs);
        copy.putInt(BatchLayout.CRC, RecordBatch.computeChecksum(copy));
        return copy;
    }

    /**
     * Sets the codec of a batch whose payload was replaced, and recomputes its length and checksum.
     *
     * @param batch exactly one batch from 0 to the limit, writable
     */
    public static void compression(ByteBuffer batch, CompressionType codec) {
        int attributes = batch.getShort(BatchLayout.ATTRIBUTES) & ~BatchLayout.COMPRESSION_MASK;
        batch.putShort(BatchLayout.ATTRIBUTES, (short) (attributes | codec.id()));
        batch.putInt(BatchLayout.BATCH_LENGTH, batch.limit() - BatchLayout.LENGTH_OVERHEAD);
        batch.putInt(BatchLayout.CRC, RecordBatch.computeChecksum(batch));
    }
}
