package dev.balsa.common.record;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

/** A decompressed batch with random access to its records, which are numbered from 0. Immutable. */
public final class IndexedBatch {
    /** The {@link #keyHash} of a record without a key. */
    public static final long NO_KEY = 0;

    private final RecordBatch batch;
    private final ByteBuffer records;
    private final int[] positions;
    private final int[] offsetDeltas;
    private final long[] keyHashes;

    public IndexedBatch(RecordBatch batch, PayloadDecompressor decompressor) throws InvalidBatchException {
        RecordCursor cursor = new RecordCursor(batch, decompressor);
        this.batch = batch;
        this.records = cursor.records();
        this.positions = new int[batch.recordCount() + 1];
        this.offsetDeltas = new int[batch.recordCount()];
        this.keyHashes = new long[batch.recordCount()];
        positions[0] = cursor.end();
        for (int i = 0; cursor.next(); i++) {
            positions[i + 1] = cursor.end();
            offsetDeltas[i] = (int) (cursor.offset() - batch.baseOffset());
            keyHashes[i] = cursor.hasKey() ? hash(cursor.array(), cursor.keyStart(), cursor.keyBytes()) : NO_KEY;
        }
    }

    /** Returns the 64-bit FNV-1a hash, or 1 instead of {@link #NO_KEY}. */
    public static long hash(byte[] bytes, int start, int lengthBytes) {
        long hash = 0xcbf29ce484222325L;
        for (int i = start; i < start + lengthBytes; i++) {
            hash = (hash ^ (bytes[i] & 0xff)) * 0x100000001b3L;
        }
        return hash == NO_KEY ? 1 : hash;
    }

    /** Returns the first record at or after an offset of this batch, or the record count if there is none. */
    public int ceiling(long offset) {
        int found = Arrays.binarySearch(offsetDeltas, (int) (offset - batch.baseOffset()));
        return found >= 0 ? found : -found - 1;
    }

    /** Returns the batch's next offset for the record count. */
    public long offset(int record) {
        return record == offsetDeltas.length ? batch.nextOffset() : batch.baseOffset() + offsetDeltas[record];
    }

    public long keyHash(int record) {
        return keyHashes[record];
    }

    public int sizeBytes(int record) {
        return positions[record + 1] - positions[record];
    }

    /** The heap in addition to the original batch. */
    public long heapBytes() {
        return heapBytes(batch, batch.isCompressed() ? records.capacity() : 0);
    }

    /** Predicts {@link #heapBytes()}, given the decompressed size or 0 for an uncompressed batch. */
    public static long heapBytes(RecordBatch batch, int decompressedBytes) {
        return 16 * (batch.recordCount() + 1L) + decompressedBytes;
    }

    /** Copies records to an uncompressed batch with the offset range, timestamps and producer of the original. */
    public ByteBuffer select(BitSet selected) {
        ByteBuffer result = ByteBuffer.allocate(RecordBatch.HEADER_BYTES
                + selected.stream().map(this::sizeBytes).sum());
        batch.bytes().get(result.array(), 0, RecordBatch.HEADER_BYTES);
        int position = RecordBatch.HEADER_BYTES;
        for (int i = selected.nextSetBit(0); i >= 0; i = selected.nextSetBit(i + 1)) {
            records.get(positions[i], result.array(), position, sizeBytes(i));
            position += sizeBytes(i);
        }
        result.putInt(BatchLayout.BATCH_LENGTH, position - BatchLayout.LENGTH_OVERHEAD);
        result.putShort(BatchLayout.ATTRIBUTES, (short)
                (result.getShort(BatchLayout.ATTRIBUTES) & ~BatchLayout.COMPRESSION_MASK));
        result.putInt(BatchLayout.RECORD_COUNT, selected.cardinality());
        return result.putInt(BatchLayout.CRC, RecordBatch.computeChecksum(result));
    }
}
