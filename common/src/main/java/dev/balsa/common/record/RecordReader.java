package dev.balsa.common.record;

import dev.balsa.common.record.BatchRecord.Header;
import dev.balsa.common.record.InvalidBatchException.Problem;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the decompressed records of a batch in offset order. Not thread-safe, and unusable after an exception.
 * Only a reader of a {@link PayloadStream} needs to be closed.
 */
public final class RecordReader implements AutoCloseable {
    private static final int MAX_VARINT_BYTES = 5;
    private static final byte[] BROKER_ORIGIN = DeadLetterOrigin.HEADER.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] CLIENT_ORIGIN = DeadLetterOrigin.CLIENT_HEADER.getBytes(StandardCharsets.US_ASCII);

    private final RecordBatch batch;
    private final @Nullable PayloadStream stream;
    /** All records, or with a stream a window of them. */
    private ByteBuffer payload;

    private int payloadEnd;
    private int maxRecordBytes = RecordBatch.MAX_PAYLOAD_BYTES;
    private int recordsRead;
    private int lastOffsetDelta = -1;
    private int lastSizeBytes;
    private int lastHeaderCount;
    private boolean lastHasKey;
    private boolean hasSkippedOrigin;
    private @Nullable ByteBuffer lastOrigin;

    RecordReader(RecordBatch batch, ByteBuffer payload) throws InvalidBatchException {
        this.batch = batch;
        this.stream = null;
        this.payload = payload;
        this.payloadEnd = payload.limit();
        if (batch.recordCount() > payload.remaining() / BatchLayout.MIN_RECORD_BYTES) {
            throw new InvalidBatchException(
                    Problem.COUNT,
                    "the batch claims " + batch.recordCount() + " records in " + payload.remaining() + " bytes");
        }
    }

    RecordReader(RecordBatch batch, PayloadStream stream, byte[] window) {
        this.batch = batch;
        this.stream = stream;
        this.payload = ByteBuffer.wrap(window, 0, 0);
    }

    /** Bounds the memory of a streaming reader: a larger record fails with {@code PAYLOAD_TOO_LARGE}. */
    public void limitRecordBytes(int maxBytes) {
        maxRecordBytes = maxBytes;
    }

    /** True until all records that the batch claims have been read. */
    public boolean hasNext() {
        return recordsRead < batch.recordCount();
    }

    /**
     * Returns the next record.
     *
     * @throws InvalidBatchException if it is malformed, or bytes follow the last record
     * @throws IllegalStateException if there is none
     */
    public BatchRecord next() throws InvalidBatchException {
        begin();
        long timestampMs = readTimestampMs();
        readOffsetDelta();
        return readRest(timestampMs);
    }

    /**
     * Returns the next record like {@link #next}, or skips it and returns null if it precedes {@code minOffset}. In a
     * compacted batch, the offset of a record is not known before it is read.
     */
    public @Nullable BatchRecord nextFrom(long minOffset) throws InvalidBatchException {
        begin();
        long timestampMs = readTimestampMs();
        readOffsetDelta();
        if (lastOffset() >= minOffset) {
            return readRest(timestampMs);
        }
        skipRest(/* renamesOrigin= */ false);
        return null;
    }

    private BatchRecord readRest(long timestampMs) throws InvalidBatchException {
        ByteBuffer key = readBytes();
        lastHasKey = key != null;
        ByteBuffer value = readBytes();
        List<Header> headers = readHeaders();
        finish();
        return new BatchRecord(lastOffset(), timestampMs, key, value, headers);
    }

    /**
     * Validates the next record like {@link #next}, without creating it.
     *
     * @return its timestamp, in epoch milliseconds
     */
    public long skip() throws InvalidBatchException {
        begin();
        long timestampMs = readTimestampMs();
        readOffsetDelta();
        skipRest(/* renamesOrigin= */ false);
        return timestampMs;
    }

    /**
     * Writes the next record to {@code out}, with {@link DeadLetterOrigin#CLIENT_HEADER} as the name of each {@link
     * DeadLetterOrigin#HEADER}. Needs a reader of a {@link PayloadStream}.
     */
    public void copyWithClientOrigin(OutputStream out) throws InvalidBatchException, IOException {
        if (stream == null) {
            throw new IllegalStateException("the batch's own bytes must not be modified");
        }
        begin();
        readTimestampMs();
        readOffsetDelta();
        skipRest(/* renamesOrigin= */ true);
        byte[] length = new byte[MAX_VARINT_BYTES];
        out.write(length, 0, Varints.put(length, 0, lastSizeBytes));
        out.write(payload.array(), payload.position() - lastSizeBytes, lastSizeBytes);
    }

    private void skipRest(boolean renamesOrigin) throws InvalidBatchException {
        int keyBytes = readLength();
        lastHasKey = keyBytes >= 0;
        skipBytes(keyBytes);
        skipBytes(readLength());
        int count = readHeaderCount();
        lastOrigin = null;
        for (int i = 0; i < count; i++) {
            int nameBytes = readHeaderKeyLength();
            if (nameBytes == BROKER_ORIGIN.length && isAtOrigin()) {
                if (renamesOrigin) {
                    payload.put(payload.position(), CLIENT_ORIGIN);
                }
                skipBytes(nameBytes);
                hasSkippedOrigin = true;
                lastOrigin = readBytes();
            } else {
                skipBytes(nameBytes);
                skipBytes(readLength());
            }
        }
        finish();
    }

    private boolean isAtOrigin() {
        for (int i = 0; i < BROKER_ORIGIN.length; i++) {
            if (payload.get(payload.position() + i) != BROKER_ORIGIN[i]) {
                return false;
            }
        }
        return true;
    }

    /** Whether any record that was skipped has a {@link DeadLetterOrigin#HEADER}. */
    public boolean hasSkippedOrigin() {
        return hasSkippedOrigin;
    }

    /** The value of the last {@link DeadLetterOrigin#HEADER} of the record that was last skipped, or null. */
    public @Nullable ByteBuffer lastOrigin() {
        return lastOrigin;
    }

    /** Whether the record that was last read or skipped has a key. */
    public boolean lastHasKey() {
        return lastHasKey;
    }

    /** The offset of the record that was last read or skipped; before the first, the base offset minus 1. */
    public long lastOffset() {
        return batch.baseOffset() + lastOffsetDelta;
    }

    /** The decompressed size of the record that was last read or skipped, without its length prefix. */
    public int lastSizeBytes() {
        return lastSizeBytes;
    }

    /** The number of headers of the record that was last read or skipped. */
    public int lastHeaderCount() {
        return lastHeaderCount;
    }

    @Override
    public void close() {
        if (stream != null) {
            stream.close();
        }
    }

    /**
     * Sets the payload's limit to the end of the next record; a slice per record would dominate the cost of small ones.
     */
    private void begin() throws InvalidBatchException {
        if (!hasNext()) {
            throw new IllegalStateException("no record is left");
        }
        fill(MAX_VARINT_BYTES);
        int lengthBytes = Varints.readInt(payload);
        fill(lengthBytes);
        if (lengthBytes < 0 || lengthBytes > payload.remaining()) {
            throw new InvalidBatchException(
                    Problem.RECORD,
                    "record " + recordsRead + " claims " + lengthBytes + " of " + payload.remaining() + " bytes");
        }
        lastSizeBytes = lengthBytes;
        payload.limit(payload.position() + lengthBytes);
        // Record attributes are unused: writers put zero and readers ignore them.
        if (!payload.hasRemaining()) {
            throw new InvalidBatchException(Problem.RECORD, "record " + recordsRead + " is empty");
        }
        payload.get();
    }

    /** Reads from the stream until the window holds this many bytes or the stream ends. */
    private void fill(int neededBytes) throws InvalidBatchException {
        if (stream == null || payload.remaining() >= neededBytes) {
            return;
        }
        payload.compact();
        while (payload.position() < neededBytes) {
            if (!payload.hasRemaining()) {
                grow(neededBytes);
            }
            int read = stream.read(payload.array(), payload.position(), payload.remaining());
            if (read < 0) {
                break;
            }
            payload.position(payload.position() + read);
        }
        payloadEnd = payload.flip().limit();
    }

    /** Grows in steps, so that a declared length allocates nothing until the bytes arrive. */
    private void grow(int neededBytes) throws InvalidBatchException {
        if (neededBytes > maxRecordBytes) {
            throw new InvalidBatchException(
                    Problem.PAYLOAD_TOO_LARGE,
                    "record " + recordsRead + " decompresses to " + neededBytes + " bytes, more than "
                            + maxRecordBytes);
        }
        int capacity = neededBytes / 8 <= payload.capacity() ? neededBytes : 4 * payload.capacity() + 1;
        payload = ByteBuffer.allocate(capacity).put(payload.flip());
    }

    private long readTimestampMs() throws InvalidBatchException {
        long timestampMs = batch.baseTimestampMs() + Varints.readLong(payload);
        return batch.hasLogAppendTime() ? batch.maxTimestampMs() : timestampMs;
    }

    private int readOffsetDelta() throws InvalidBatchException {
        int delta = Varints.readInt(payload);
        if (delta <= lastOffsetDelta || delta > batch.lastOffsetDelta()) {
            throw new InvalidBatchException(
                    Problem.RECORD,
                    "record " + recordsRead + " has offset delta " + delta + " after " + lastOffsetDelta
                            + " in a batch that ends at " + batch.lastOffsetDelta());
        }
        lastOffsetDelta = delta;
        return delta;
    }

    private int readLength() throws InvalidBatchException {
        int lengthBytes = Varints.readInt(payload);
        if (lengthBytes < -1 || lengthBytes > payload.remaining()) {
            throw new InvalidBatchException(
                    Problem.RECORD,
                    "record " + recordsRead + " has a field of " + lengthBytes + " bytes where " + payload.remaining()
                            + " are left");
        }
        return lengthBytes;
    }

    private @Nullable ByteBuffer readBytes() throws InvalidBatchException {
        int lengthBytes = readLength();
        if (lengthBytes < 0) {
            return null;
        }
        ByteBuffer bytes = payload.slice(payload.position(), lengthBytes);
        payload.position(payload.position() + lengthBytes);
        return bytes;
    }

    private void skipBytes(int lengthBytes) {
        if (lengthBytes > 0) {
            payload.position(payload.position() + lengthBytes);
        }
    }

    private int readHeaderCount() throws InvalidBatchException {
        int count = Varints.readInt(payload);
        // A header takes at least two bytes.
        if (count < 0 || count > payload.remaining() / 2) {
            throw new InvalidBatchException(
                    Problem.RECORD,
                    "record " + recordsRead + " claims " + count + " headers in " + payload.remaining() + " bytes");
        }
        lastHeaderCount = count;
        return count;
    }

    private int readHeaderKeyLength() throws InvalidBatchException {
        int lengthBytes = readLength();
        if (lengthBytes < 0) {
            throw new InvalidBatchException(Problem.RECORD, "record " + recordsRead + " has a header without a name");
        }
        return lengthBytes;
    }

    private List<Header> readHeaders() throws InvalidBatchException {
        int count = readHeaderCount();
        if (count == 0) {
            return List.of();
        }
        List<Header> headers = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int keyBytes = readHeaderKeyLength();
            ByteBuffer key = payload.slice(payload.position(), keyBytes);
            payload.position(payload.position() + keyBytes);
            headers.add(new Header(StandardCharsets.UTF_8.decode(key).toString(), readBytes()));
        }
        return List.copyOf(headers);
    }

    private void finish() throws InvalidBatchException {
        if (payload.hasRemaining()) {
            throw new InvalidBatchException(
                    Problem.RECORD,
                    "record " + recordsRead + " leaves " + payload.remaining() + " of its bytes unused");
        }
        payload.limit(payloadEnd);
        recordsRead++;
        // The probe has its own array, because the last record still points into the window.
        if (!hasNext() && (payload.hasRemaining() || (stream != null && stream.read(new byte[1], 0, 1) >= 0))) {
            throw new InvalidBatchException(
                    Problem.COUNT, "trailing bytes follow the " + recordsRead + " records the batch claims");
        }
    }
}
