package dev.balsa.common.compression;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.luben.zstd.Zstd;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.common.record.RecordReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream.BLOCKSIZE;
import net.jpountz.lz4.LZ4FrameOutputStream.FLG.Bits;
import net.jpountz.xxhash.XXHashFactory;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyOutputStream;

/** The ways in which other clients frame each codec, with kafka-clients as the oracle. */
class PayloadVariantsTest {
    /** Written by liblz4 1.9.4 with linked blocks, the content size and both checksums. */
    private static final String LINKED_FRAME = """
            BCJNGFxAEJIDAAAAAABHWQUAAN8wIHNvbWUgd29yZHMgDQD/ZxgxhgEPDQD/ZxgyhgEPDQD/ZxgzhgEPDQD/Zxg0hgEPDQD/Zxg1
            hgEPDQD/Zxg2hgEPDQD/Zw+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBCTEJ
            Dw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJ
            eQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJ
            MQkPDQD/ZwkxCQ8NAP9nD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEJMQkP
            DQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/Zw+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5
            AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/Zwkx
            CQ8NAP9nCTEJDw0A/2cPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQkxCQ8N
            AP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkB
            D50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJ
            Dw0A/2cJMQkPDQD/Zw+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBCTEJDw0A
            /2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEP
            nQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkP
            DQD/ZwkxCQ8NAP9nD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEJMQkPDQD/
            ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/Zw+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+d
            Cv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8N
            AP9nCTEJDw0A/2cPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEPnQr/Zwl5AQkxCQ8NAP9n
            CTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nD50K/2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K
            /2cJeQEPnQr/Zwl5AQ+dCv9nCXkBD50K/2cJeQEHMQlQcyAwIHNHxqVINQEAAA/9//9kCTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9n
            CTEJDw0A/2cJMQkPDQD/ZwkxCQ8NAP9nD6oK////////////////////////////////////////////////////////////////
            ////////////////////////////////////////////////////////////////////////////////////////////////////
            ////////////////////////////////////////////////////////////////////////////////////////////////////
            ////////////////////////////////////////////////////////////////RFAgc29tZQr+36U1AQAAD231/1QP4///Zwl5
            AQ/j//9nCXkBD+P//2cJeQEP4///Zwl5AQ/j//9nCXkBD+P//2cJeQEP8P//////////////////////////////////////////
            ////////////////////////////////////////////////////////////////////////////////////////////////////
            ////////////////////////////////////////////////////////////////////////////////////////////////////
            //////////////////////////////////////////////////////////////////////////////////////9UUG1lIHdvkqMw
            18cAAAAP/f//RAl3/g8NAP9nCXf+Dw0A/2cJd/4PDQD/Zwl3/g8NAP9nCXf+Dw0A/2cJd/4PDQD/Zw/w////////////////////
            ////////////////////////////////////////////////////////////////////////////////////////////////////
            //////////////////////////////////////////////////////////////8GUG9yZHMgGWwLYgAAAAABDoYw
            """;

    private interface Encoder {
        byte[] encode(byte[] bytes) throws IOException;
    }

    private interface Wrapper {
        OutputStream wrap(OutputStream out) throws IOException;
    }

    private record Variant(String name, CompressionType type, boolean kafkaReads, Encoder encoder)
            implements PayloadCompressor {
        @Override
        public void compress(byte[] bytes, int start, int lengthBytes, OutputStream out) throws IOException {
            out.write(encoder.encode(Arrays.copyOfRange(bytes, start, start + lengthBytes)));
        }

        @Override
        public String toString() {
            return type + " " + name;
        }
    }

    static Stream<Variant> variants() {
        Encoder gzip = stream(GZIPOutputStream::new);
        Encoder snappy = stream(SnappyOutputStream::new);
        Encoder lz4 = lz4(BLOCKSIZE.SIZE_64KB, Bits.BLOCK_INDEPENDENCE);
        return Stream.of(
                new Variant("one member", CompressionType.GZIP, true, gzip),
                new Variant("two members", CompressionType.GZIP, true, halves(gzip)),
                new Variant("raw", CompressionType.SNAPPY, true, Snappy::compress),
                new Variant("stream", CompressionType.SNAPPY, true, snappy),
                new Variant("two streams", CompressionType.SNAPPY, true, halves(snappy)),
                new Variant("plain", CompressionType.LZ4, true, lz4),
                new Variant(
                        "large blocks", CompressionType.LZ4, true, lz4(BLOCKSIZE.SIZE_4MB, Bits.BLOCK_INDEPENDENCE)),
                new Variant(
                        "size and checksums",
                        CompressionType.LZ4,
                        true,
                        lz4(
                                BLOCKSIZE.SIZE_256KB,
                                Bits.BLOCK_INDEPENDENCE,
                                Bits.CONTENT_SIZE,
                                Bits.BLOCK_CHECKSUM,
                                Bits.CONTENT_CHECKSUM)),
                new Variant("padded", CompressionType.LZ4, true, bytes -> concat(lz4.encode(bytes), new byte[9])),
                new Variant("two frames", CompressionType.LZ4, false, halves(lz4)),
                new Variant("linked", CompressionType.LZ4, false, bytes -> markLinked(lz4.encode(bytes))),
                new Variant("one frame", CompressionType.ZSTD, true, Zstd::compress),
                new Variant("two frames", CompressionType.ZSTD, true, halves(Zstd::compress)));
    }

    @ParameterizedTest
    @MethodSource("variants")
    void readsWholeAndStreaming(Variant variant) throws Exception {
        List<ByteBuffer> values = values(new Random(1), 300);
        ByteBuffer bytes = batch(values, variant);
        if (variant.kafkaReads()) {
            assertEquals(values, readWithKafka(bytes));
        } else {
            assertThrows(KafkaException.class, () -> readWithKafka(bytes));
        }
        RecordBatch batch = RecordBatch.of(bytes);
        assertEquals(values, read(batch.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES)));
        for (int windowBytes : new int[] {0, 1_000, Decompressor.WINDOW_BYTES}) {
            assertEquals(values, read(new Decompressor().stream(batch, new byte[windowBytes])));
        }
    }

    /** A broker validates by streaming, and a consumer decompresses whole batches. */
    @ParameterizedTest
    @MethodSource("variants")
    void whatStreamingAcceptsIsReadableWhole(Variant variant) throws Exception {
        Random random = new Random(2);
        ByteBuffer intact = batch(values(random, 4), variant);
        int rejected = 0;
        for (int round = 0; round < 100; round++) {
            ByteBuffer bytes = ByteBuffer.allocate(intact.remaining())
                    .put(intact.duplicate())
                    .flip();
            bytes.put(random.nextInt(RecordBatch.HEADER_BYTES, bytes.limit()), (byte) random.nextInt());
            RecordBatch batch = RecordBatch.of(bytes);
            List<ByteBuffer> streamed;
            try {
                streamed = read(new Decompressor().stream(batch, new byte[Decompressor.WINDOW_BYTES]));
            } catch (InvalidBatchException e) {
                rejected++;
                continue;
            }
            assertEquals(
                    streamed, read(batch.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES)), "round " + round);
        }
        assertTrue(rejected > 0);
    }

    @Test
    void readsBlocksThatReferToEarlierBlocks() throws Exception {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < 600; i++) {
            text.append((i % 7 + " some words ").repeat(30));
        }
        ByteBuffer frame = ByteBuffer.wrap(Base64.getMimeDecoder().decode(LINKED_FRAME));
        assertEquals(
                StandardCharsets.UTF_8.encode(text.toString()),
                new Decompressor().decompress(CompressionType.LZ4, frame, 1 << 20));
    }

    private static List<ByteBuffer> values(Random random, int count) {
        List<ByteBuffer> values = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            // One value is larger than a window, and one incompressible for longer than a block.
            byte[] value = new byte[i == 100 || i == 200 ? 250_000 : random.nextInt(1_000)];
            for (int at = 0; at < value.length; at++) {
                value[at] = (byte) (i == 200 ? random.nextInt() : i % 2 * random.nextInt(3));
            }
            values.add(ByteBuffer.wrap(value));
        }
        return values;
    }

    private static ByteBuffer batch(List<ByteBuffer> values, Variant variant) throws Exception {
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        values.forEach(value -> builder.append(1, null, value.duplicate(), List.of()));
        ByteBuffer bytes = builder.build(ProducerStamp.NONE, variant);
        assertEquals(variant.type(), RecordBatch.of(bytes).compressionType());
        return bytes;
    }

    private static List<ByteBuffer> read(RecordReader reader) throws InvalidBatchException {
        try (reader) {
            List<ByteBuffer> values = new ArrayList<>();
            while (reader.hasNext()) {
                BatchRecord record = reader.next();
                ByteBuffer value = record.value();
                values.add(
                        value == null
                                ? null
                                : ByteBuffer.allocate(value.remaining())
                                        .put(value)
                                        .flip());
            }
            assertFalse(reader.hasNext());
            return values;
        }
    }

    private static List<ByteBuffer> readWithKafka(ByteBuffer bytes) {
        List<ByteBuffer> values = new ArrayList<>();
        MemoryRecords.readableRecords(bytes.duplicate()).records().forEach(record -> values.add(record.value()));
        return values;
    }

    private static Encoder stream(Wrapper wrapper) {
        return bytes -> {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            try (OutputStream compressing = wrapper.wrap(out)) {
                compressing.write(bytes);
            }
            return out.toByteArray();
        };
    }

    private static Encoder lz4(BLOCKSIZE size, Bits... bits) {
        return bytes -> stream(out -> new LZ4FrameOutputStream(out, size, bytes.length, bits))
                .encode(bytes);
    }

    private static Encoder halves(Encoder encoder) {
        return bytes -> concat(
                encoder.encode(Arrays.copyOf(bytes, bytes.length / 2)),
                encoder.encode(Arrays.copyOfRange(bytes, bytes.length / 2, bytes.length)));
    }

    /** Independent blocks are also valid linked blocks. */
    private static byte[] markLinked(byte[] frame) {
        frame[4] &= (byte) ~0x20;
        frame[6] = (byte) (XXHashFactory.safeInstance().hash32().hash(frame, 4, 2, 0) >> 8);
        return frame;
    }

    private static byte[] concat(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + second.length)
                .put(first)
                .put(second)
                .array();
    }
}
