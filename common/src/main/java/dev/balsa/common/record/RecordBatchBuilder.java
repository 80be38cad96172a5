package dev.balsa.common.record;

import dev.balsa.common.record.BatchRecord.Header;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Builds one batch in a growable array. Leaves the base offset 0 and the leader epoch -1 for the leader to set.
 * Single-use and not thread-safe.
 */
public final class RecordBatchBuilder {
    private static final int NO_LEADER_EPOCH = -1;

    private byte[] bytes;
    private int sizeBytes = RecordBatch.HEADER_BYTES;
    private int recordCount;
    private int offsetCount;
    private long baseTimestampMs = RecordBatch.NO_TIMESTAMP;
    private long maxTimestampMs = RecordBatch.NO_TIMESTAMP;
    private OptionalLong logAppendTimeMs = OptionalLong.empty();
    private CompressionType codec = CompressionType.NONE;
    private boolean compressed;
    private boolean closed;

    /** @param initialBytes initial capacity */
    public RecordBatchBuilder(int initialBytes) {
        this(new byte[Math.max(initialBytes, RecordBatch.HEADER_BYTES)]);
    }

    /** @param array the initial buffer, with any content; replaced by a larger one when full */
    public RecordBatchBuilder(byte[] array) {
        this.bytes = array;
    }

    /** Size of the batch if it were closed now. */
    public int sizeBytes() {
        return sizeBytes;
    }

    public int recordCount() {
        return recordCount;
    }

    /** Size of the offset range so far, which is the offset delta of the next record. */
    public int offsetCount() {
        return offsetCount;
    }

    /** Largest timestamp so far, in epoch milliseconds; at least {@link RecordBatch#NO_TIMESTAMP}. */
    public long maxTimestampMs() {
        return maxTimestampMs;
    }

    /**
     * Leaves the offsets before this delta without records, which makes the batch sparse. The next record gets the
     * delta; if none follows, the batch ends before it. Only a mirror may write a sparse batch.
     *
     * @throws IllegalArgumentException if the delta is below {@link #offsetCount}
     */
    public void skipTo(int offsetDelta) {
        requireOpen();
        if (offsetDelta < offsetCount) {
            throw new IllegalArgumentException(
                    "offset delta " + offsetDelta + " is among the " + offsetCount + " that the batch already covers");
        }
        offsetCount = offsetDelta;
    }

    /** Gives all records this LogAppendTime, in epoch milliseconds. Has no effect on a batch without records. */
    public void useLogAppendTime(long timestampMs) {
        requireOpen();
        logAppendTimeMs = OptionalLong.of(timestampMs);
    }

    /** Size of the batch, without compression, if this record were appended. May be larger than a batch can be. */
    public long sizeBytesWith(
            long timestampMs, @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<Header> headers) {
        long bodyBytes = bodySizeBytes(timestampMs, lengthBytes(key), lengthBytes(value), headers);
        return sizeBytes + Varints.sizeBytes(bodyBytes) + bodyBytes;
    }

    /**
     * Appends a record at the next offset. The buffers are read from position to limit and left as they are.
     *
     * @param timestampMs milliseconds since 1970, or {@link RecordBatch#NO_TIMESTAMP}
     * @param key null if the record has none
     * @param value null for a tombstone
     * @throws IllegalArgumentException if the batch would outgrow {@link RecordBatch#MAX_PAYLOAD_BYTES} or {@link
     *     RecordBatch#MAX_OFFSETS}
     */
    public void append(long timestampMs, @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<Header> headers) {
        begin(
                timestampMs,
                bodySizeBytes(timestampMs, lengthBytes(key), lengthBytes(value), headers),
                RecordBatch.HEADER_BYTES + RecordBatch.MAX_PAYLOAD_BYTES);
        putBytes(key);
        putBytes(value);
        end(timestampMs, headers);
    }

    /**
     * Like {@link #append(long, ByteBuffer, ByteBuffer, List)}, but does nothing if a non-empty batch would exceed
     * {@code maxBytes}.
     *
     * @return whether the record was appended
     */
    public boolean appendIfFits(
            long timestampMs, byte @Nullable [] key, byte @Nullable [] value, List<Header> headers, int maxBytes) {
        long bodyBytes =
                bodySizeBytes(timestampMs, key == null ? -1 : key.length, value == null ? -1 : value.length, headers);
        if (recordCount > 0 && sizeBytes + Varints.sizeBytes(bodyBytes) + bodyBytes > maxBytes) {
            return false;
        }
        begin(timestampMs, bodyBytes, maxBytes);
        putBytes(key);
        putBytes(value);
        end(timestampMs, headers);
        return true;
    }

    /** @param maxBytes caps buffer growth, unless this record needs more */
    private void begin(long timestampMs, long bodyBytes, int maxBytes) {
        requireOpen();
        if (compressed) {
            throw new IllegalStateException("the batch is already compressed");
        }
        if (offsetCount == RecordBatch.MAX_OFFSETS) {
            throw new IllegalArgumentException("a batch covers at most " + RecordBatch.MAX_OFFSETS + " offsets");
        }
        long newSizeBytes = sizeBytes + Varints.sizeBytes(bodyBytes) + bodyBytes;
        if (newSizeBytes - RecordBatch.HEADER_BYTES > RecordBatch.MAX_PAYLOAD_BYTES) {
            throw new IllegalArgumentException("a batch of " + newSizeBytes + " bytes is over the limit of "
                    + (RecordBatch.MAX_PAYLOAD_BYTES + RecordBatch.HEADER_BYTES));
        }
        ensureCapacity((int) newSizeBytes, maxBytes);
        if (recordCount == 0) {
            baseTimestampMs = timestampMs;
        }
        int at = Varints.put(bytes, sizeBytes, (int) bodyBytes);
        bytes[at++] = 0;
        at = Varints.put(bytes, at, timestampMs - baseTimestampMs);
        sizeBytes = Varints.put(bytes, at, offsetCount);
    }

    private void end(long timestampMs, List<Header> headers) {
        sizeBytes = Varints.put(bytes, sizeBytes, headers.size());
        for (Header header : headers) {
            putBytes(header.key().getBytes(StandardCharsets.UTF_8));
            putBytes(header.value());
        }
        recordCount++;
        offsetCount++;
        maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    }

    /**
     * Compresses the records, after which none can be appended. This is the expensive part of closing a batch and may
     * be handed to another thread. The records stay uncompressed if compression does not shrink them.
     *
     * @throws IllegalStateException if the batch covers no offset or is already compressed
     */
    public void compress(PayloadCompressor compressor) throws IOException {
        requireOpen();
        if (compressed || offsetCount == 0) {
            throw new IllegalStateException(
                    compressed ? "the batch is already compressed" : "a batch needs at least one record");
        }
        compressed = true;
        if (recordCount == 0) {
            return;
        }
        int payloadBytes = sizeBytes - RecordBatch.HEADER_BYTES;
        CompressedOutput target = new CompressedOutput(RecordBatch.HEADER_BYTES + payloadBytes / 2);
        compressor.compress(bytes, RecordBatch.HEADER_BYTES, payloadBytes, target);
        if (target.sizeBytes < sizeBytes) {
            codec = compressor.type();
            bytes = target.bytes;
            sizeBytes = target.sizeBytes;
        }
    }

    /** Compresses and closes the batch. */
    public ByteBuffer build(ProducerStamp producer, PayloadCompressor compressor) throws IOException {
        compress(compressor);
        return build(producer);
    }

    /**
     * Closes the batch.
     *
     * @return the batch from position to limit, backed by an array; {@link BatchStamp} may change it
     * @throws IllegalStateException if the batch covers no offset, or if called twice
     * @throws IllegalArgumentException for a sparse batch with a producer id, whose sequences would have gaps
     */
    public ByteBuffer build(ProducerStamp producer) {
        requireOpen();
        if (offsetCount == 0) {
            throw new IllegalStateException("a batch needs at least one record");
        }
        if (recordCount < offsetCount && producer.producerId() >= 0) {
            throw new IllegalArgumentException("a sparse batch cannot have a producer id");
        }
        closed = true;
        boolean hasLogAppendTime = logAppendTimeMs.isPresent() && recordCount > 0;
        ByteBuffer batch = ByteBuffer.wrap(bytes, 0, sizeBytes);
        batch.putLong(BatchLayout.BASE_OFFSET, 0);
        batch.putInt(BatchLayout.BATCH_LENGTH, sizeBytes - BatchLayout.LENGTH_OVERHEAD);
        batch.putInt(BatchLayout.LEADER_EPOCH, NO_LEADER_EPOCH);
        batch.put(BatchLayout.MAGIC, BatchLayout.MAGIC_V2);
        batch.putShort(BatchLayout.ATTRIBUTES, (short)
                (codec.id() | (hasLogAppendTime ? BatchLayout.LOG_APPEND_TIME_BIT : 0)));
        batch.putInt(BatchLayout.LAST_OFFSET_DELTA, offsetCount - 1);
        batch.putLong(BatchLayout.BASE_TIMESTAMP, baseTimestampMs);
        batch.putLong(BatchLayout.MAX_TIMESTAMP, hasLogAppendTime ? logAppendTimeMs.getAsLong() : maxTimestampMs);
        batch.putInt(BatchLayout.RECORD_COUNT, recordCount);
        BatchStamp.producer(batch, producer);
        return batch;
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the batch is closed");
        }
    }

    /** A length of -1 means null. */
    private long bodySizeBytes(long timestampMs, int keyBytes, int valueBytes, List<Header> headers) {
        long timestampDelta = recordCount == 0 ? 0 : timestampMs - baseTimestampMs;
        long total = 1L + Varints.sizeBytes(timestampDelta) + Varints.sizeBytes(offsetCount);
        total += fieldSizeBytes(keyBytes) + fieldSizeBytes(valueBytes) + Varints.sizeBytes(headers.size());
        for (Header header : headers) {
            total += fieldSizeBytes(header.key().getBytes(StandardCharsets.UTF_8).length);
            total += fieldSizeBytes(lengthBytes(header.value()));
        }
        return total;
    }

    private static long fieldSizeBytes(int lengthBytes) {
        return Varints.sizeBytes(lengthBytes) + Math.max(0L, lengthBytes);
    }

    private static int lengthBytes(@Nullable ByteBuffer field) {
        return field == null ? -1 : field.remaining();
    }

    private void putBytes(@Nullable ByteBuffer field) {
        sizeBytes = Varints.put(bytes, sizeBytes, lengthBytes(field));
        if (field != null) {
            field.get(field.position(), bytes, sizeBytes, field.remaining());
            sizeBytes += field.remaining();
        }
    }

    private void putBytes(byte @Nullable [] field) {
        sizeBytes = Varints.put(bytes, sizeBytes, field == null ? -1 : field.length);
        if (field != null) {
            System.arraycopy(field, 0, bytes, sizeBytes, field.length);
            sizeBytes += field.length;
        }
    }

    private void ensureCapacity(int neededBytes, int maxBytes) {
        if (neededBytes > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(neededBytes, (int) Math.min(bytes.length * 2L, maxBytes)));
        }
    }

    /** Collects the compressed payload after space for the header, so that closing the batch needs no copy. */
    private static final class CompressedOutput extends OutputStream {
        private byte[] bytes;
        private int sizeBytes = RecordBatch.HEADER_BYTES;

        CompressedOutput(int initialBytes) {
            this.bytes = new byte[Math.max(initialBytes, RecordBatch.HEADER_BYTES)];
        }

        @Override
        public void write(int oneByte) {
            grow(1);
            bytes[sizeBytes++] = (byte) oneByte;
        }

        @Override
        public void write(byte[] source, int start, int lengthBytes) {
            Objects.checkFromIndexSize(start, lengthBytes, source.length);
            grow(lengthBytes);
            System.arraycopy(source, start, bytes, sizeBytes, lengthBytes);
            sizeBytes += lengthBytes;
        }

        private void grow(int moreBytes) {
            int neededBytes = Math.addExact(sizeBytes, moreBytes);
            if (neededBytes > bytes.length) {
                bytes = Arrays.copyOf(
                        bytes, (int) Math.min(Math.max(neededBytes, bytes.length * 2L), Integer.MAX_VALUE - 8));
            }
        }
    }
}
