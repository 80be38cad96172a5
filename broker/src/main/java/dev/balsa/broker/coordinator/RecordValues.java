package dev.balsa.broker.coordinator;

import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.common.record.RecordReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The payload of a coordinator's log entry: encoded records as the values of a regular record batch, so that the
 * standard log tools can read them.
 *
 * @param values at least one
 * @param timeMs the leader's timestamp
 */
public record RecordValues(List<ByteBuffer> values, long timeMs) {
    private static final int MAX_PAYLOAD_BYTES = 16 << 20;

    public ByteBuffer encode() {
        RecordBatchBuilder batch = new RecordBatchBuilder(256);
        for (ByteBuffer value : values) {
            batch.append(timeMs, null, value, List.of());
        }
        return batch.build(ProducerStamp.NONE);
    }

    /** @throws IOException with a noun phrase that describes what the payload contains instead */
    public static RecordValues decode(ByteBuffer payload) throws IOException {
        try {
            RecordBatch batch = RecordBatch.of(payload);
            RecordReader reader = batch.records(RecordValues::rejectCompression, MAX_PAYLOAD_BYTES);
            List<ByteBuffer> values = new ArrayList<>(batch.recordCount());
            long timeMs = 0;
            while (reader.hasNext()) {
                BatchRecord record = reader.next();
                ByteBuffer value = record.value();
                if (value == null) {
                    throw new IOException("a record without a value");
                }
                timeMs = record.timestampMs();
                values.add(value);
            }
            return new RecordValues(values, timeMs);
        } catch (InvalidBatchException e) {
            throw new IOException("an invalid batch: " + e.getMessage(), e);
        }
    }

    private static ByteBuffer rejectCompression(CompressionType codec, ByteBuffer compressed, int maxBytes)
            throws InvalidBatchException {
        throw new InvalidBatchException(
                InvalidBatchException.Problem.COMPRESSION, "records must be uncompressed, but the batch uses " + codec);
    }
}
