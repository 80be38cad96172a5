package dev.balsa.common.record;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests batches with fewer records than offsets, with kafka-clients as the reference reader. */
class SparseBatchTest {
    private static final long BASE_OFFSET = 5L << 32;
    private static final ByteBuffer VALUE = ByteBuffer.allocate(300);

    private final RecordBatchBuilder builder = new RecordBatchBuilder(0);

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void recordsKeepTheirOffsetsAndTimestamps(CompressionType codec) throws Exception {
        List<BatchRecord> records = List.of(record(3, -1), record(4, 70), record(2_000_000_000, -5_000));
        for (BatchRecord record : records) {
            builder.skipTo((int) (record.offset() - BASE_OFFSET));
            long sizeBytes = builder.sizeBytesWith(record.timestampMs(), null, VALUE, List.of());
            builder.append(record.timestampMs(), null, VALUE, List.of());
            assertEquals(sizeBytes, builder.sizeBytes());
        }
        builder.skipTo(RecordBatch.MAX_OFFSETS);

        RecordBatch batch = assertReadsAs(records, codec);
        assertEquals(codec, batch.compressionType());
        assertEquals(BASE_OFFSET + RecordBatch.MAX_OFFSETS, batch.nextOffset());
        assertEquals(70, batch.maxTimestampMs());
    }

    @Test
    void logAppendTimeReplacesTheTimestamps() throws Exception {
        builder.useLogAppendTime(40);
        builder.skipTo(1);
        builder.append(90, null, VALUE, List.of());

        assertReadsAs(List.of(record(1, 40)), CompressionType.LZ4);
    }

    @Test
    void anEmptyBatchIsOnlyAHeader() throws Exception {
        builder.useLogAppendTime(40);
        builder.skipTo(7);

        assertEquals(7, assertReadsAs(List.of(), CompressionType.GZIP).offsetCount());
    }

    @Test
    void theBuilderRejectsWhatNoBatchCanHold() {
        builder.skipTo(RecordBatch.MAX_OFFSETS);

        assertThrows(IllegalArgumentException.class, () -> builder.skipTo(5));
        assertThrows(IllegalArgumentException.class, () -> builder.append(1, null, VALUE, List.of()));
        assertThrows(IllegalArgumentException.class, () -> builder.build(new ProducerStamp(1, (short) 0, 0, false)));
    }

    @Test
    void inconsistentHeadersAreRejected() throws Exception {
        assertRejected(2, batch -> batch.putInt(BatchLayout.LAST_OFFSET_DELTA, 0));
        assertRejected(2, batch -> batch.putInt(BatchLayout.LAST_OFFSET_DELTA, Integer.MAX_VALUE));
        assertRejected(2, batch -> batch.putInt(BatchLayout.RECORD_COUNT, 0));
        assertRejected(2, batch -> batch.putLong(BatchLayout.PRODUCER_ID, 1));
        assertRejected(0, batch -> batch.putInt(BatchLayout.LAST_OFFSET_DELTA, -1));
        assertRejected(0, batch -> batch.putInt(BatchLayout.RECORD_COUNT, 1));
        assertRejected(0, batch -> batch.putLong(BatchLayout.MAX_TIMESTAMP, 1));
        assertRejected(0, batch -> BatchStamp.compression(batch, CompressionType.GZIP));
    }

    private static void assertRejected(int recordCount, Consumer<ByteBuffer> change) throws Exception {
        RecordBatchBuilder sparse = new RecordBatchBuilder(0);
        sparse.skipTo(5);
        for (int i = 0; i < recordCount; i++) {
            sparse.append(RecordBatch.NO_TIMESTAMP, null, VALUE, List.of());
        }
        ByteBuffer bytes = sparse.build(ProducerStamp.NONE);
        RecordBatch.of(bytes).verifySparseHeader();
        change.accept(bytes);
        assertThrows(InvalidBatchException.class, RecordBatch.of(bytes)::verifySparseHeader);
    }

    private RecordBatch assertReadsAs(List<BatchRecord> expected, CompressionType codec) throws Exception {
        ByteBuffer bytes = builder.build(ProducerStamp.NONE, KafkaOracle.compressor(codec));
        BatchStamp.leader(bytes, 0, BASE_OFFSET, 1);
        RecordBatch batch = RecordBatch.of(bytes);
        batch.verifySparseHeader();
        assertThrows(InvalidBatchException.class, batch::verifyHeader);
        assertEquals(expected, KafkaOracle.records(KafkaOracle.read(bytes)));
        assertEquals(expected, RandomBatches.readAll(batch, KafkaOracle::decompress));
        return batch;
    }

    private static BatchRecord record(int offsetDelta, long timestampMs) {
        return new BatchRecord(BASE_OFFSET + offsetDelta, timestampMs, null, VALUE, List.of());
    }
}
