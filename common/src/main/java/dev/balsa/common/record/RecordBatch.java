package dev.balsa.common.record;

import dev.balsa.common.record.InvalidBatchException.Problem;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A zero-copy view of a record batch; nothing is decompressed until {@link #records} is called.
 *
 * <p>Creating a view checks only the length and magic byte. A view is thread-safe as long as the underlying bytes are
 * not modified.
 */
public final class RecordBatch {
    /** Size of a batch without records. */
    public static final int HEADER_BYTES = BatchLayout.RECORDS;

    /** Maximum decompressed size of a batch's records; a batch that declares more records than fit is rejected. */
    public static final int MAX_PAYLOAD_BYTES = 64 << 20;

    /** The largest batch that any broker accepts. */
    public static final int MAX_BYTES = 64 << 20;

    /** The size of the largest offset range of a batch. */
    public static final int MAX_OFFSETS = Integer.MAX_VALUE;

    /** The timestamp of a record that has none. */
    public static final long NO_TIMESTAMP = -1;

    private final ByteBuffer bytes;

    private RecordBatch(ByteBuffer bytes) {
        this.bytes = bytes;
    }

    /**
     * Views the batch that fills {@code bytes} from position to limit; the buffer's position stays.
     *
     * @throws InvalidBatchException {@code TRUNCATED}, {@code LENGTH} or {@code VERSION}
     */
    public static RecordBatch of(ByteBuffer bytes) throws InvalidBatchException {
        ByteBuffer rest = bytes.duplicate();
        RecordBatch batch = read(rest);
        if (rest.hasRemaining()) {
            throw new InvalidBatchException(
                    Problem.LENGTH, rest.remaining() + " bytes follow a batch of " + batch.sizeBytes() + " bytes");
        }
        return batch;
    }

    /** Views the batch that fills the whole array. */
    public static RecordBatch of(byte[] bytes) throws InvalidBatchException {
        return of(ByteBuffer.wrap(bytes));
    }

    /**
     * Views the batch at the buffer's position and advances past it; on failure the position is unchanged.
     *
     * @throws InvalidBatchException {@code TRUNCATED}, {@code LENGTH} or {@code VERSION}
     */
    public static RecordBatch read(ByteBuffer in) throws InvalidBatchException {
        int start = in.position();
        if (in.remaining() < HEADER_BYTES) {
            throw new InvalidBatchException(
                    Problem.TRUNCATED, in.remaining() + " bytes cannot hold a batch header of " + HEADER_BYTES);
        }
        ByteBuffer view = in.slice();
        byte magic = view.get(BatchLayout.MAGIC);
        if (magic != BatchLayout.MAGIC_V2) {
            throw new InvalidBatchException(Problem.VERSION, "batch layout version " + magic + " is not 2");
        }
        int claimedBytes = view.getInt(BatchLayout.BATCH_LENGTH);
        if (claimedBytes < HEADER_BYTES - BatchLayout.LENGTH_OVERHEAD) {
            throw new InvalidBatchException(
                    Problem.LENGTH, "batch length " + claimedBytes + " is shorter than the batch header");
        }
        if (claimedBytes > in.remaining() - BatchLayout.LENGTH_OVERHEAD) {
            throw new InvalidBatchException(
                    Problem.TRUNCATED,
                    "the batch claims " + claimedBytes + " bytes after its length field, but only "
                            + (in.remaining() - BatchLayout.LENGTH_OVERHEAD) + " are left");
        }
        int sizeBytes = claimedBytes + BatchLayout.LENGTH_OVERHEAD;
        in.position(start + sizeBytes);
        return new RecordBatch(view.slice(0, sizeBytes));
    }

    /** The batch's bytes, read-only, from position to limit. */
    public ByteBuffer bytes() {
        return bytes.asReadOnlyBuffer();
    }

    /** Size of the whole batch. */
    public int sizeBytes() {
        return bytes.limit();
    }

    public long baseOffset() {
        return bytes.getLong(BatchLayout.BASE_OFFSET);
    }

    /** The last offset of the batch. In a compacted or mirrored batch, it may have no record. */
    public long lastOffset() {
        return baseOffset() + lastOffsetDelta();
    }

    /** The offset after the batch. */
    public long nextOffset() {
        return lastOffset() + 1;
    }

    /** Size of the offset range. A sparse batch, which compaction or a mirror has made, has fewer records. */
    public int offsetCount() {
        return lastOffsetDelta() + 1;
    }

    public int lastOffsetDelta() {
        return bytes.getInt(BatchLayout.LAST_OFFSET_DELTA);
    }

    /** Term of the leader that appended the batch. */
    public int leaderEpoch() {
        return bytes.getInt(BatchLayout.LEADER_EPOCH);
    }

    /** The stored CRC32C, which covers all bytes after it. */
    public int checksum() {
        return bytes.getInt(BatchLayout.CRC);
    }

    public int recordCount() {
        return bytes.getInt(BatchLayout.RECORD_COUNT);
    }

    /** The time to which the records' timestamps are relative, usually that of the first, in epoch milliseconds. */
    public long baseTimestampMs() {
        return bytes.getLong(BatchLayout.BASE_TIMESTAMP);
    }

    /** Largest record timestamp, in epoch milliseconds. */
    public long maxTimestampMs() {
        return bytes.getLong(BatchLayout.MAX_TIMESTAMP);
    }

    /** Negative if the producer is not idempotent; its epoch and sequences then have no meaning. */
    public long producerId() {
        return bytes.getLong(BatchLayout.PRODUCER_ID);
    }

    public boolean hasProducerId() {
        return producerId() >= 0;
    }

    public short producerEpoch() {
        return bytes.getShort(BatchLayout.PRODUCER_EPOCH);
    }

    /** Sequence number of the first record. */
    public int baseSequence() {
        return bytes.getInt(BatchLayout.BASE_SEQUENCE);
    }

    /** Sequence number of the last record, with wrap-around; -1 if the base sequence is negative. */
    public int lastSequence() {
        return baseSequence() < 0 ? -1 : ProducerStamp.sequenceAfter(baseSequence(), lastOffsetDelta());
    }

    /** @throws InvalidBatchException {@code ATTRIBUTES} if the codec id is unknown */
    public CompressionType compressionType() throws InvalidBatchException {
        int id = attributes() & BatchLayout.COMPRESSION_MASK;
        return CompressionType.ofId(id)
                .orElseThrow(
                        () -> new InvalidBatchException(Problem.ATTRIBUTES, "compression codec " + id + " is unknown"));
    }

    public boolean isCompressed() {
        return (attributes() & BatchLayout.COMPRESSION_MASK) != 0;
    }

    /** Whether {@link #maxTimestampMs} is the append time, and replaces the timestamps of all records. */
    public boolean hasLogAppendTime() {
        return (attributes() & BatchLayout.LOG_APPEND_TIME_BIT) != 0;
    }

    public boolean isTransactional() {
        return (attributes() & BatchLayout.TRANSACTIONAL_BIT) != 0;
    }

    /** Whether this is a control batch, which applications never see. */
    public boolean isControl() {
        return (attributes() & BatchLayout.CONTROL_BIT) != 0;
    }

    /** Whether attribute bits without a meaning are set. */
    public boolean hasUnusedAttributes() {
        return (attributes() & ~BatchLayout.KNOWN_BITS) != 0;
    }

    private int attributes() {
        return bytes.getShort(BatchLayout.ATTRIBUTES) & 0xFFFF;
    }

    static int computeChecksum(ByteBuffer batch) {
        CRC32C crc = new CRC32C();
        int start = batch.position() + BatchLayout.ATTRIBUTES;
        crc.update(batch.slice(start, batch.limit() - start));
        return (int) crc.getValue();
    }

    /**
     * Validates everything that needs no codec: {@link #verifyChecksum}, {@link #verifyHeader}, and the records unless
     * they are compressed.
     */
    public void verify() throws InvalidBatchException {
        verifyChecksum();
        verifyHeader();
        if (!isCompressed()) {
            RecordReader reader = new RecordReader(this, payload());
            while (reader.hasNext()) {
                reader.skip();
            }
        }
    }

    /** @throws InvalidBatchException {@code CHECKSUM} */
    public void verifyChecksum() throws InvalidBatchException {
        int computed = computeChecksum(bytes);
        if (computed != checksum()) {
            throw new InvalidBatchException(
                    Problem.CHECKSUM,
                    String.format("CRC32C mismatch: stored %08x, computed %08x", checksum(), computed));
        }
    }

    /**
     * Validates the header: a known codec, contiguous offsets, a plausible record count and producer fields.
     *
     * @throws InvalidBatchException {@code ATTRIBUTES}, {@code COUNT} or {@code PRODUCER}
     */
    public void verifyHeader() throws InvalidBatchException {
        verifyCount(/* minRecords= */ 1);
        if (recordCount() != offsetCount()) {
            throw countMismatch();
        }
        verifyProducer();
    }

    /**
     * Like {@link #verifyHeader}, for a batch of a mirror: it has no producer id, and any of its offsets may lack a
     * record. A batch without records has no payload, codec or timestamp.
     */
    public void verifySparseHeader() throws InvalidBatchException {
        verifyCount(/* minRecords= */ 0);
        if (offsetCount() < Math.max(1, recordCount())) {
            throw countMismatch();
        }
        if (recordCount() == 0 && (sizeBytes() > HEADER_BYTES || isCompressed() || maxTimestampMs() != NO_TIMESTAMP)) {
            throw new InvalidBatchException(Problem.COUNT, "a batch without records has a payload, codec or timestamp");
        }
        if (hasProducerId() || isTransactional()) {
            throw new InvalidBatchException(Problem.PRODUCER, "a mirrored batch has a producer id or is transactional");
        }
    }

    private void verifyCount(int minRecords) throws InvalidBatchException {
        int count = recordCount();
        // The decompressed size is unknown here, so check against the maximum that a reader accepts.
        int availableBytes = compressionType() == CompressionType.NONE ? sizeBytes() - HEADER_BYTES : MAX_PAYLOAD_BYTES;
        if (count < minRecords || count > availableBytes / BatchLayout.MIN_RECORD_BYTES) {
            throw new InvalidBatchException(
                    Problem.COUNT, "a batch of " + sizeBytes() + " bytes cannot hold " + count + " records");
        }
    }

    private InvalidBatchException countMismatch() {
        return new InvalidBatchException(
                Problem.COUNT,
                "last offset delta " + lastOffsetDelta() + " does not match " + recordCount() + " records");
    }

    private void verifyProducer() throws InvalidBatchException {
        // As in Kafka, epoch and sequence do not count without an id: kafkajs 2.2.4 writes -1, 0 and 0.
        boolean none = !hasProducerId() && !isTransactional();
        boolean sequenceFits = baseSequence() >= 0 || (isControl() && baseSequence() == -1);
        boolean idempotent = producerId() >= 0 && producerEpoch() >= 0 && sequenceFits;
        if (!none && !idempotent) {
            throw new InvalidBatchException(
                    Problem.PRODUCER,
                    "producer id " + producerId() + ", epoch " + producerEpoch() + " and sequence " + baseSequence()
                            + " are inconsistent");
        }
    }

    /** A read-only view of the encoded, possibly compressed records. */
    public ByteBuffer payload() {
        return bytes.slice(HEADER_BYTES, sizeBytes() - HEADER_BYTES).asReadOnlyBuffer();
    }

    /** Like {@link #payload}, but backed by an accessible array. */
    ByteBuffer payloadInArray() {
        ByteBuffer payload = bytes.slice(HEADER_BYTES, sizeBytes() - HEADER_BYTES);
        return payload.hasArray()
                ? payload
                : ByteBuffer.allocate(payload.remaining()).put(payload).flip();
    }

    /**
     * Opens a reader that validates records as it iterates. Call {@link #verifyChecksum} first.
     *
     * @param decompressor used if the batch is compressed
     * @param maxPayloadBytes limit on the decompressed size
     * @throws InvalidBatchException if decompression fails or exceeds the limit
     */
    public RecordReader records(PayloadDecompressor decompressor, int maxPayloadBytes) throws InvalidBatchException {
        CompressionType codec = compressionType();
        if (recordCount() < 0 || lastOffsetDelta() < 0) {
            throw new InvalidBatchException(
                    Problem.COUNT,
                    recordCount() + " records up to offset delta " + lastOffsetDelta() + " is impossible");
        }
        if (codec == CompressionType.NONE) {
            return new RecordReader(this, payload());
        }
        return new RecordReader(this, decompressor.decompress(codec, payload(), maxPayloadBytes));
    }

    /**
     * Opens a reader that holds one record at a time; a record is valid until the next is read. Closing the reader
     * closes the stream.
     *
     * @param stream the decompressed payload
     * @param window the reader's buffer; a larger record, up to {@link #MAX_PAYLOAD_BYTES}, gets its own
     */
    public RecordReader records(PayloadStream stream, byte[] window) {
        return new RecordReader(this, stream, window);
    }
}
