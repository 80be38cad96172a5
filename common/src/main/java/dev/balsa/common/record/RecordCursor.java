package dev.balsa.common.record;

import dev.balsa.common.record.InvalidBatchException.Problem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Visits the keys of a stored batch without creating objects, and copies a subset of its records, for log compaction.
 * Holds the decompressed records. Not thread-safe.
 */
public final class RecordCursor {
    /** Selects records for {@link #retain}. */
    @FunctionalInterface
    public interface Filter {
        boolean retains(RecordCursor record);
    }

    private final RecordBatch batch;
    private final ByteBuffer records;
    private final long baseOffset;
    private int remaining;
    private int start;
    private int end;
    private long timestampDelta;
    private int offsetDelta;
    private int keyStart;
    private int keyBytes;
    private boolean hasValue;

    /** Positions the cursor before the first record. */
    public RecordCursor(RecordBatch batch, PayloadDecompressor decompressor) throws InvalidBatchException {
        this.batch = batch;
        this.records = batch.isCompressed()
                ? decompressor.decompress(batch.compressionType(), batch.payload(), RecordBatch.MAX_PAYLOAD_BYTES)
                : batch.payloadInArray();
        this.baseOffset = batch.baseOffset();
        this.remaining = batch.recordCount();
        this.end = records.position();
    }

    /** Moves to the next record; returns false after the last. */
    public boolean next() throws InvalidBatchException {
        if (remaining <= 0) {
            return false;
        }
        remaining--;
        start = end;
        records.position(start);
        int lengthBytes = checked(Varints.readInt(records), 1);
        end = records.position() + lengthBytes;
        // Skips the record's attributes.
        records.get();
        timestampDelta = Varints.readLong(records);
        offsetDelta = Varints.readInt(records);
        keyBytes = checked(Varints.readInt(records), -1);
        keyStart = records.position();
        records.position(keyStart + Math.max(0, keyBytes));
        hasValue = Varints.readInt(records) >= 0;
        return true;
    }

    private int checked(int lengthBytes, int minBytes) throws InvalidBatchException {
        if (lengthBytes < minBytes || lengthBytes > records.remaining()) {
            throw new InvalidBatchException(
                    Problem.RECORD, "a record claims " + lengthBytes + " of " + records.remaining() + " bytes");
        }
        return lengthBytes;
    }

    ByteBuffer records() {
        return records;
    }

    /** The position in {@link #records} after the current record. */
    int end() {
        return end;
    }

    public long offset() {
        return baseOffset + offsetDelta;
    }

    public boolean hasKey() {
        return keyBytes >= 0;
    }

    /** Whether the record has a key and a null value. */
    public boolean isTombstone() {
        return hasKey() && !hasValue;
    }

    /** The array that holds the key at {@link #keyStart}; not to be modified. */
    public byte[] array() {
        return records.array();
    }

    public int keyStart() {
        return records.arrayOffset() + keyStart;
    }

    /** The length of the key, or -1 if it is null. */
    public int keyBytes() {
        return keyBytes;
    }

    /**
     * Returns a batch with the selected records, byte for byte. It keeps the offset range, producer fields and codec of
     * the original, as in Kafka. Call it instead of {@link #next}.
     *
     * @param compressors supplies the compressor for a compressed batch
     * @return the original if all records are retained, or null if none is
     */
    public @Nullable RecordBatch retain(Filter filter, Function<CompressionType, PayloadCompressor> compressors)
            throws InvalidBatchException, IOException {
        byte[] kept = new byte[RecordBatch.HEADER_BYTES + records.remaining()];
        int keptBytes = RecordBatch.HEADER_BYTES;
        int count = 0;
        long maxTimestampMs = RecordBatch.NO_TIMESTAMP;
        while (next()) {
            if (filter.retains(this)) {
                records.get(start, kept, keptBytes, end - start);
                keptBytes += end - start;
                count++;
                maxTimestampMs = Math.max(maxTimestampMs, batch.baseTimestampMs() + timestampDelta);
            }
        }
        if (count == 0 || count == batch.recordCount()) {
            return count == 0 ? null : batch;
        }
        if (batch.isCompressed()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream(batch.sizeBytes());
            out.write(kept, 0, RecordBatch.HEADER_BYTES);
            compressors
                    .apply(batch.compressionType())
                    .compress(kept, RecordBatch.HEADER_BYTES, keptBytes - RecordBatch.HEADER_BYTES, out);
            kept = out.toByteArray();
            keptBytes = kept.length;
        }
        batch.bytes().get(kept, 0, RecordBatch.HEADER_BYTES);
        ByteBuffer result = ByteBuffer.wrap(kept, 0, keptBytes);
        result.putInt(BatchLayout.BATCH_LENGTH, keptBytes - BatchLayout.LENGTH_OVERHEAD);
        result.putInt(BatchLayout.RECORD_COUNT, count);
        if (!batch.hasLogAppendTime()) {
            result.putLong(BatchLayout.MAX_TIMESTAMP, maxTimestampMs);
        }
        result.putInt(BatchLayout.CRC, RecordBatch.computeChecksum(result));
        return RecordBatch.of(result);
    }
}
