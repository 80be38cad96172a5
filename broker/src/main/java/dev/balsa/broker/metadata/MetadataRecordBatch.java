package dev.balsa.broker.metadata;

import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.InvalidBatchException.Problem;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.common.record.RecordReader;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Encodes a command's metadata records as a regular record batch, so that the standard log tools can read them. */
public final class MetadataRecordBatch {
    private static final int MAX_PAYLOAD_BYTES = 8 << 20;

    private MetadataRecordBatch() {}

    /** @param records must not be empty */
    public static ByteBuffer encode(List<MetadataRecord> records, long timestampMs) {
        RecordBatchBuilder batch = new RecordBatchBuilder(256);
        for (MetadataRecord record : records) {
            batch.append(timestampMs, null, ByteBuffer.wrap(record.toByteArray()), List.of());
        }
        return batch.build(ProducerStamp.NONE);
    }

    /** @throws MetadataFormatException if the payload is not a batch of metadata records */
    public static List<MetadataRecord> decode(ByteBuffer payload) throws MetadataFormatException {
        try {
            RecordBatch batch = RecordBatch.of(payload);
            RecordReader reader = batch.records(MetadataRecordBatch::rejectCompression, MAX_PAYLOAD_BYTES);
            List<MetadataRecord> records = new ArrayList<>(batch.recordCount());
            while (reader.hasNext()) {
                BatchRecord record = reader.next();
                ByteBuffer value = record.value();
                if (value == null) {
                    throw new MetadataFormatException("the metadata log contains a record without a value");
                }
                records.add(MetadataRecords.parse(value));
            }
            return records;
        } catch (InvalidBatchException e) {
            throw new MetadataFormatException("the metadata log contains an invalid batch: " + e.getMessage());
        }
    }

    private static ByteBuffer rejectCompression(CompressionType codec, ByteBuffer compressed, int maxBytes)
            throws InvalidBatchException {
        throw new InvalidBatchException(
                Problem.COMPRESSION, "metadata records must be uncompressed, but the batch uses " + codec);
    }
}
