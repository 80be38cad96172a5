package dev.balsa.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.mirror.Source.Chunk;
import dev.balsa.mirror.Source.SourceRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BatchEncoderTest {
    private static final int MAX_BYTES = 2_000;

    @ParameterizedTest
    @EnumSource
    void batchesCoverEveryOffsetAndKeepEveryRecord(CompressionType codec) throws InvalidBatchException {
        long seed = Long.getLong("seed", 1);
        System.out.println("seed " + seed);
        List<SourceRecord> records = records(new Random(seed));
        long endOffset = records.getLast().record().offset() + (1L << 32);
        var encoder = new BatchEncoder(0, new Chunk(records, endOffset, 0), MAX_BYTES, codec, new byte[MAX_BYTES]);
        List<BatchEncoder.Batch> batches = new ArrayList<>();
        while (encoder.hasNext()) {
            batches.add(encoder.next());
        }

        List<SourceRecord> decoded = new ArrayList<>();
        long offset = 0;
        for (BatchEncoder.Batch each : batches) {
            assertEquals(offset, each.baseOffset());
            RecordBatch batch =
                    RecordBatch.of(ByteBuffer.wrap(each.bytes().toByteArray()).putLong(0, offset));
            batch.verifyChecksum();
            batch.verifySparseHeader();
            assertTrue(batch.recordCount() == 1 || batch.sizeBytes() <= MAX_BYTES);
            try (RecordReader reader = batch.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES)) {
                while (reader.hasNext()) {
                    decoded.add(new SourceRecord(reader.next(), batch.hasLogAppendTime()));
                }
            }
            assertTrue(batch.recordCount() == 0 || decoded.getLast().record().offset() == batch.lastOffset());
            offset = batch.nextOffset();
        }
        assertEquals(records, decoded);
        assertEquals(endOffset, offset);
    }

    private static List<SourceRecord> records(Random random) {
        long[] gaps = {1, 200, RecordBatch.MAX_OFFSETS - 1L, RecordBatch.MAX_OFFSETS, 1L << 33};
        List<SourceRecord> records = new ArrayList<>();
        long offset = 0;
        for (int i = 0; i < 1_000; i++) {
            offset += random.nextInt(10) == 0 ? gaps[random.nextInt(gaps.length)] : 0;
            boolean hasLogAppendTime = i / 50 % 2 == 1;
            ByteBuffer value =
                    i % 9 == 0 ? null : ByteBuffer.allocate(i % 97 == 0 ? 3 * MAX_BYTES : random.nextInt(300));
            List<BatchRecord.Header> headers = i % 3 == 0 ? List.of(new BatchRecord.Header("h", null)) : List.of();
            long timestampMs = hasLogAppendTime ? i / 4 : random.nextInt(-1, 3);
            records.add(new SourceRecord(
                    new BatchRecord(offset++, timestampMs, i % 2 == 0 ? null : ByteBuffer.allocate(0), value, headers),
                    hasLogAppendTime));
        }
        return records;
    }
}
