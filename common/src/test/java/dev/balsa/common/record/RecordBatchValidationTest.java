package dev.balsa.common.record;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.InvalidBatchException.Problem;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests batches with a valid checksum but invalid fields. */
class RecordBatchValidationTest {
    private static final long NOW_MS = 1_700_000_000_000L;

    @ParameterizedTest
    @ValueSource(ints = {0, -1, 2, 4, 5, 1_000_000, Integer.MAX_VALUE, Integer.MIN_VALUE})
    void rejectsWrongCount(int count) throws Exception {
        // Keep both fields consistent, so that only the payload contradicts them.
        RecordBatch batch = changed(bytes -> {
            bytes.putInt(BatchLayout.RECORD_COUNT, count);
            bytes.putInt(BatchLayout.LAST_OFFSET_DELTA, count - 1);
        });
        assertProblem(Problem.COUNT, batch);
    }

    @Test
    void recordScanDetectsPlausibleWrongCount() throws Exception {
        // The payload could hold many tiny records, so the header alone is plausible.
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        builder.append(NOW_MS, null, ByteBuffer.allocate(5_000), List.of());
        builder.append(NOW_MS, null, ByteBuffer.allocate(5_000), List.of());
        for (int count : new int[] {1, 3, 100}) {
            RecordBatch batch = changed(copy(builder), bytes -> {
                bytes.putInt(BatchLayout.RECORD_COUNT, count);
                bytes.putInt(BatchLayout.LAST_OFFSET_DELTA, count - 1);
            });
            batch.verifyHeader();
            InvalidBatchException rejected = assertThrows(InvalidBatchException.class, batch::verify);
            assertTrue(
                    rejected.problem() == Problem.COUNT || rejected.problem() == Problem.RECORD, rejected.getMessage());
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = CompressionType.class,
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NONE"})
    void readerDetectsWrongCountInCompressedBatch(CompressionType codec) throws Exception {
        for (int count : new int[] {1, 4, 1000}) {
            ByteBuffer bytes = KafkaOracle.write(new RandomBatches(3).records(3), ProducerStamp.NONE, codec, 0, 0);
            RecordBatch batch = changed(bytes, changing -> {
                changing.putInt(BatchLayout.RECORD_COUNT, count);
                changing.putInt(BatchLayout.LAST_OFFSET_DELTA, count - 1);
            });
            batch.verify();
            assertThrows(
                    InvalidBatchException.class,
                    () -> RandomBatches.readAll(batch, KafkaOracle::decompress),
                    codec + " " + count);
            assertThrows(InvalidBatchException.class, () -> {
                try (RecordReader reader = new Decompressor().stream(batch, new byte[16])) {
                    while (reader.hasNext()) {
                        reader.skip();
                    }
                }
            });
        }
    }

    @Test
    void aCompressedBatchCannotClaimMoreRecordsThanAnyReaderAccepts() throws Exception {
        RecordBatch batch = changed(bytes -> {
            bytes.putShort(BatchLayout.ATTRIBUTES, (short) CompressionType.ZSTD.id());
            bytes.putInt(BatchLayout.RECORD_COUNT, 100_000_000);
            bytes.putInt(BatchLayout.LAST_OFFSET_DELTA, 99_999_999);
        });
        assertProblem(Problem.COUNT, batch);
    }

    @Test
    void offsetsMustBeDense() throws Exception {
        assertProblem(Problem.COUNT, changed(bytes -> bytes.putInt(BatchLayout.LAST_OFFSET_DELTA, 7)));
        assertProblem(Problem.COUNT, changed(bytes -> bytes.putInt(BatchLayout.LAST_OFFSET_DELTA, 0)));
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 6, 7})
    void rejectsUnknownCodecs(int attributes) throws Exception {
        assertProblem(Problem.ATTRIBUTES, changed(bytes -> bytes.putShort(BatchLayout.ATTRIBUTES, (short) attributes)));
    }

    @Test
    void rejectsInconsistentProducerFields() throws Exception {
        assertProblem(Problem.PRODUCER, changed(bytes -> bytes.putLong(BatchLayout.PRODUCER_ID, 5)));
        changed(bytes -> bytes.putShort(BatchLayout.PRODUCER_EPOCH, (short) 0).putInt(BatchLayout.BASE_SEQUENCE, 0))
                .verify();
        assertProblem(
                Problem.PRODUCER,
                changed(bytes -> bytes.putShort(BatchLayout.ATTRIBUTES, (short) BatchLayout.TRANSACTIONAL_BIT)));
        changed(bytes -> {
                    bytes.putLong(BatchLayout.PRODUCER_ID, 5);
                    bytes.putShort(BatchLayout.PRODUCER_EPOCH, (short) 0);
                    bytes.putInt(BatchLayout.BASE_SEQUENCE, 0);
                })
                .verify();
    }

    @Test
    void rejectsMoreHeadersThanFitTheRecord() throws Exception {
        // length 9: attributes, two deltas, no key, no value, then a header count of 2 and three bytes.
        byte[] record = {18, 0, 0, 0, 1, 1, 4, 0, 0, 0};
        RecordBatch batch = withPayload(record);
        assertProblem(Problem.RECORD, batch);
        InvalidBatchException rejected =
                assertThrows(InvalidBatchException.class, () -> RandomBatches.readAll(batch, KafkaOracle::decompress));
        assertTrue(rejected.getMessage().contains("claims 2 headers"), rejected.getMessage());
    }

    @Test
    void rejectsFieldsLongerThanTheirRecord() throws Exception {
        // The key claims 64 bytes in a record of 7, and then the record 64 bytes in a payload of 8.
        assertProblem(Problem.RECORD, withPayload(new byte[] {14, 0, 0, 0, (byte) 0x80, 1, 1, 0}));
        assertProblem(Problem.RECORD, withPayload(new byte[] {(byte) 0x80, 1, 0, 0, 0, 1, 1, 0}));
    }

    @Test
    void rejectsTrailingBytesInRecord() throws Exception {
        assertProblem(Problem.RECORD, withPayload(new byte[] {14, 0, 0, 0, 1, 1, 0, 9}));
        withPayload(new byte[] {12, 0, 0, 0, 1, 1, 0}).verify();
    }

    private static RecordBatch withPayload(byte[] payload) throws InvalidBatchException {
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        builder.append(NOW_MS, null, null, List.of());
        ByteBuffer header = builder.build(ProducerStamp.NONE);
        ByteBuffer bytes = ByteBuffer.allocate(RecordBatch.HEADER_BYTES + payload.length);
        bytes.put(header.slice(0, RecordBatch.HEADER_BYTES)).put(payload).flip();
        return changed(bytes, b -> b.putInt(BatchLayout.BATCH_LENGTH, b.remaining() - BatchLayout.LENGTH_OVERHEAD));
    }

    private static RecordBatch changed(Consumer<ByteBuffer> change) throws InvalidBatchException {
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        for (int i = 0; i < 3; i++) {
            builder.append(NOW_MS + i, null, ByteBuffer.wrap("v".getBytes(StandardCharsets.UTF_8)), List.of());
        }
        return changed(builder.build(ProducerStamp.NONE), change);
    }

    private static RecordBatch changed(ByteBuffer bytes, Consumer<ByteBuffer> change) throws InvalidBatchException {
        change.accept(bytes);
        bytes.putInt(BatchLayout.CRC, RecordBatch.computeChecksum(bytes));
        return RecordBatch.of(bytes);
    }

    private static ByteBuffer copy(RecordBatchBuilder source) {
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        for (int i = 0; i < source.recordCount(); i++) {
            builder.append(NOW_MS, null, ByteBuffer.allocate(5_000), List.of());
        }
        return builder.build(ProducerStamp.NONE);
    }

    private static void assertProblem(Problem expected, RecordBatch batch) {
        InvalidBatchException rejected = assertThrows(InvalidBatchException.class, batch::verify);
        assertEquals(expected, rejected.problem(), rejected.getMessage());
    }
}
