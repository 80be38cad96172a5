package dev.balsa.broker.testing;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.CleanupPolicy;
import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.partition.produce.BatchValidator;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.testing.Copy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Record batches for tests. */
public final class Batches {
    public static final long TIME_MS = 1_700_000_000_000L;

    /** The default options, on a broker with a small heap. */
    public static final ProducePolicy POLICY = new ProducePolicy(
            /* maxMessageBytes= */ 1 << 20,
            /* maxDecompressedBytes= */ Integer.MAX_VALUE,
            BatchLimit.ofMemory(1, 16 << 20),
            TimestampType.CREATE_TIME,
            /* maxTimestampBehindMs= */ Long.MAX_VALUE,
            /* maxTimestampAheadMs= */ 3_600_000,
            new CleanupPolicy(true, false),
            /* compression= */ null,
            /* isMirrored= */ false);

    private Batches() {}

    public static ByteBuffer bytes(ProducerStamp producer, String... values) {
        RecordBatchBuilder builder = new RecordBatchBuilder(256);
        for (String value : values) {
            builder.append(TIME_MS, null, ByteBuffer.wrap(value.getBytes(StandardCharsets.UTF_8)), List.of());
        }
        return builder.build(producer);
    }

    /** Without a producer id. */
    public static CheckedBatch plain(String... values) {
        return checked(bytes(ProducerStamp.NONE, values));
    }

    public static CheckedBatch of(long producerId, int epoch, int baseSequence, int records) {
        String[] values = new String[records];
        for (int i = 0; i < records; i++) {
            values[i] = producerId + "/" + epoch + "/" + ProducerStamp.sequenceAfter(baseSequence, i);
        }
        return checked(bytes(new ProducerStamp(producerId, (short) epoch, baseSequence, false), values));
    }

    /** A transactional batch of one record. */
    public static CheckedBatch transactional(long producerId, int epoch, int sequence) {
        return checked(bytes(
                new ProducerStamp(producerId, (short) epoch, sequence, true),
                producerId + "/" + epoch + "/" + sequence));
    }

    /** One record of about this many bytes. */
    public static CheckedBatch large(int sizeBytes) {
        return plain("x".repeat(sizeBytes - 80));
    }

    public static CheckedBatch checked(ByteBuffer bytes) {
        try {
            ProducePolicy policy = Copy.of(POLICY)
                    .with(ProducePolicy::maxMessageBytes, Integer.MAX_VALUE)
                    .with(ProducePolicy::maxTimestampAheadMs, Long.MAX_VALUE)
                    .build();
            return new BatchValidator(() -> TIME_MS).validate(BatchValidator.parse(bytes, policy), policy);
        } catch (FailureException e) {
            throw new AssertionError(e);
        }
    }
}
