package dev.balsa.common.compression;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.InvalidBatchException.Problem;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.common.record.RecordReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

/** Tests round trips, Kafka interoperability and invalid payloads for every codec. */
class CodecTest {
    private static final int LIMIT_BYTES = RecordBatch.MAX_PAYLOAD_BYTES;

    private static PayloadCompressor compressor(CompressionType type) {
        return Compressors.of(type, CompressionLevels.DEFAULT).orElseThrow();
    }

    private static ByteBuffer compress(CompressionType type, byte[] bytes) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        compressor(type).compress(bytes, 0, bytes.length, out);
        return ByteBuffer.wrap(out.toByteArray());
    }

    private static byte[] array(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(bytes.position(), copy);
        return copy;
    }

    private static byte[] text(Random random, int lengthBytes) {
        byte[] bytes = new byte[lengthBytes];
        for (int i = 0; i < lengthBytes; i++) {
            bytes[i] = (byte) ('a' + random.nextInt(4));
        }
        return bytes;
    }

    @ParameterizedTest
    @EnumSource(
            value = CompressionType.class,
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NONE"})
    void roundTrips(CompressionType type) throws Exception {
        Random random = new Random(1);
        for (int lengthBytes : new int[] {0, 1, 100, 70_000, 300_000}) {
            byte[] bytes = text(random, lengthBytes);
            ByteBuffer uncompressed = new Decompressor().decompress(type, compress(type, bytes), LIMIT_BYTES);
            assertArrayEquals(bytes, array(uncompressed), type + " " + lengthBytes);
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = CompressionType.class,
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NONE"})
    void interoperatesWithKafka(CompressionType type) throws Exception {
        Random random = new Random(2);
        for (int count : new int[] {5, 400}) {
            RecordBatchBuilder builder = new RecordBatchBuilder(0);
            List<byte[]> values = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                byte[] value = text(random, 50 + random.nextInt(400));
                values.add(value);
                builder.append(i, null, ByteBuffer.wrap(value), List.of());
            }
            ByteBuffer ours = builder.build(ProducerStamp.NONE, compressor(type));
            assertEquals(type, RecordBatch.of(ours).compressionType());
            DefaultRecordBatch batch = (DefaultRecordBatch)
                    MemoryRecords.readableRecords(ours.duplicate()).firstBatch();
            batch.ensureValid();
            int index = 0;
            for (Record record : batch) {
                assertArrayEquals(values.get(index++), array(record.value()));
            }
            assertEquals(count, index);

            ByteBuffer theirs = MemoryRecords.withRecords(
                            Compression.of(type.optionName()).build(),
                            values.stream().map(SimpleRecord::new).toArray(SimpleRecord[]::new))
                    .buffer();
            RecordReader reader = RecordBatch.of(theirs).records(new Decompressor(), LIMIT_BYTES);
            for (byte[] value : values) {
                BatchRecord record = reader.next();
                assertEquals(ByteBuffer.wrap(value), record.value());
            }
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = CompressionType.class,
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NONE"})
    void bombsStopAtTheLimit(CompressionType type) throws Exception {
        ByteBuffer bomb = compress(type, new byte[3 << 20]);
        InvalidBatchException rejected = assertThrows(
                InvalidBatchException.class, () -> new Decompressor().decompress(type, bomb.duplicate(), 1 << 20));
        assertEquals(Problem.PAYLOAD_TOO_LARGE, rejected.problem());
        assertEquals(3 << 20, new Decompressor().decompress(type, bomb, 3 << 20).remaining());
    }

    /** Calls the check directly, because the library has a similar one that runs first. */
    @Test
    void limitsTheSizeOfASnappyBlock() throws Exception {
        SnappyStream.checkDeclaredSize(3, 66, LIMIT_BYTES);
        assertThrows(IOException.class, () -> SnappyStream.checkDeclaredSize(3, 67, LIMIT_BYTES));
        SnappyStream.checkDeclaredSize(LIMIT_BYTES, LIMIT_BYTES, LIMIT_BYTES);
        assertThrows(
                SnappyStream.BlockTooLargeException.class,
                () -> SnappyStream.checkDeclaredSize(LIMIT_BYTES, LIMIT_BYTES + 1, LIMIT_BYTES));
    }

    @Test
    void validatesDeclaredSnappySize() throws Exception {
        byte[] tiny = Snappy.compress(new byte[1]);
        byte[] wrong = tiny.clone();
        wrong[0] = 100;
        InvalidBatchException rejected = assertThrows(
                InvalidBatchException.class,
                () -> new Decompressor().decompress(CompressionType.SNAPPY, ByteBuffer.wrap(wrong), LIMIT_BYTES));
        assertEquals(Problem.COMPRESSION, rejected.problem());
        assertEquals(
                ByteBuffer.allocate(1),
                new Decompressor().decompress(CompressionType.SNAPPY, ByteBuffer.wrap(tiny), LIMIT_BYTES));
    }

    @ParameterizedTest
    @EnumSource(
            value = CompressionType.class,
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NONE"})
    void corruptPayloadsThrowOnlyInvalidBatchException(CompressionType type) throws Exception {
        Random random = new Random(3);
        byte[] compressed = array(compress(type, text(random, 2_000)));
        int rejected = 0;
        for (int round = 0; round < 150; round++) {
            byte[] corrupt =
                    round % 3 == 0 ? Arrays.copyOf(compressed, random.nextInt(compressed.length)) : compressed.clone();
            for (int i = 0; i < 3 && corrupt.length > 0; i++) {
                corrupt[random.nextInt(corrupt.length)] = (byte) random.nextInt();
            }
            try {
                new Decompressor().decompress(type, ByteBuffer.wrap(corrupt), LIMIT_BYTES);
            } catch (InvalidBatchException e) {
                rejected++;
            }
        }
        assertTrue(rejected > 30, type + ": " + rejected);
    }
}
