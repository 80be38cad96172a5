package dev.balsa.broker.partition.produce;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.testing.Batches;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.BatchRecord.Header;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.common.record.RecordReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What the validation of a batch does with the header that proves the origin of a dead letter. */
class OriginHeaderTest {
    private static final ProducerStamp TRANSACTIONAL = new ProducerStamp(7, (short) 1, 2, true);

    private final BatchValidator validator = new BatchValidator(() -> Batches.TIME_MS);

    @ParameterizedTest
    @EnumSource
    void onlyTheNameOfAClientsHeaderChanges(CompressionType codec) throws Exception {
        RecordBatch sent = batch(codec, TRANSACTIONAL, DeadLetterOrigin.HEADER);

        RecordBatch stored =
                RecordBatch.of(validator.validate(sent, Batches.POLICY).bytes());

        stored.verifyChecksum();
        assertEquals(records(batch(codec, TRANSACTIONAL, DeadLetterOrigin.CLIENT_HEADER)), records(stored));
        assertEquals(
                List.of(codec, 7L, 2, true),
                List.of(
                        stored.compressionType(),
                        stored.producerId(),
                        stored.baseSequence(),
                        stored.isTransactional()));
    }

    @ParameterizedTest
    @EnumSource
    void otherBatchesAreStoredAsSent(CompressionType codec) throws Exception {
        RecordBatch sent = batch(codec, TRANSACTIONAL, DeadLetterOrigin.CLIENT_HEADER);

        assertEquals(sent.bytes(), validator.validate(sent, Batches.POLICY).bytes());
    }

    @ParameterizedTest
    @EnumSource
    void aMirrorKeepsTheOriginsThatPassItsCheck(CompressionType codec) throws Exception {
        RecordBatch sent = batch(codec, ProducerStamp.NONE, DeadLetterOrigin.HEADER);
        List<String> checked = new ArrayList<>();

        CheckedBatch stored = validator.validate(sent, Batches.POLICY.forMirror(sent.recordCount()), checked::add);

        assertEquals(sent.bytes(), stored.bytes());
        assertEquals(List.of("last", "large"), checked);
    }

    /** The name also occurs as a value, and in a record that is larger than the window of a reader. */
    private static RecordBatch batch(CompressionType codec, ProducerStamp producer, String name) throws Exception {
        var builder = new RecordBatchBuilder(0);
        ByteBuffer text = StandardCharsets.UTF_8.encode(DeadLetterOrigin.HEADER);
        builder.append(Batches.TIME_MS, text, text, List.of(new Header(DeadLetterOrigin.HEADER + "s", text)));
        builder.append(Batches.TIME_MS, null, null, List.of(origin(name, "first"), origin(name, "last")));
        builder.append(
                Batches.TIME_MS,
                null,
                ByteBuffer.allocate(2 * Decompressor.WINDOW_BYTES),
                List.of(new Header(name, null), origin(name, "large")));
        builder.append(Batches.TIME_MS, null, text, List.of());
        return RecordBatch.of(build(builder, producer, codec));
    }

    private static ByteBuffer build(RecordBatchBuilder builder, ProducerStamp producer, CompressionType codec)
            throws IOException {
        Optional<PayloadCompressor> compressor = Compressors.of(codec, CompressionLevels.DEFAULT);
        return compressor.isPresent() ? builder.build(producer, compressor.get()) : builder.build(producer);
    }

    private static Header origin(String name, String topic) {
        return new Header(
                name, new DeadLetterOrigin(topic, new UUID(1, 2)).toHeader().value());
    }

    private static List<BatchRecord> records(RecordBatch batch) throws Exception {
        List<BatchRecord> records = new ArrayList<>();
        try (RecordReader reader = batch.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES)) {
            while (reader.hasNext()) {
                records.add(reader.next());
            }
        }
        return records;
    }
}
