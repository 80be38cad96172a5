package dev.balsa.broker.coordinator.group.codec;

import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.InvalidBatchException.Problem;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.common.record.RecordReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The group records of one round, encoded as a regular record batch so that the standard log tools can read them.
 *
 * @param timeMs the leader's timestamp; never decreases within a log
 */
public record GroupRecordBatch(List<GroupRecord> records, long timeMs) {
    private static final int MAX_PAYLOAD_BYTES = 16 << 20;

    public GroupRecordBatch {
        records = List.copyOf(records);
    }

    /** Requires at least one record. */
    public ByteBuffer encode() {
        RecordBatchBuilder batch = new RecordBatchBuilder(256);
        for (GroupRecord record : records) {
            batch.append(timeMs, null, ByteBuffer.wrap(GroupRecordCodec.encode(record)), List.of());
        }
        return batch.build(ProducerStamp.NONE);
    }

    /** @throws GroupFormatException if the payload is not a batch of group records */
    public static GroupRecordBatch decode(ByteBuffer payload) throws GroupFormatException {
        try {
            RecordBatch batch = RecordBatch.of(payload);
            RecordReader reader = batch.records(GroupRecordBatch::rejectCompression, MAX_PAYLOAD_BYTES);
            List<GroupRecord> records = new ArrayList<>(batch.recordCount());
            long timeMs = 0;
            while (reader.hasNext()) {
                BatchRecord record = reader.next();
                ByteBuffer value = record.value();
                if (value == null) {
                    throw new GroupFormatException("the group log contains a record without a value");
                }
                timeMs = record.timestampMs();
                records.add(GroupRecordCodec.decode(value));
            }
            return new GroupRecordBatch(records, timeMs);
        } catch (InvalidBatchException e) {
            throw new GroupFormatException("the group log contains an invalid batch: " + e.getMessage());
        }
    }

    private static ByteBuffer rejectCompression(CompressionType codec, ByteBuffer compressed, int maxBytes)
            throws InvalidBatchException {
        throw new InvalidBatchException(
                Problem.COMPRESSION, "group records must be uncompressed, but the batch uses " + codec);
    }
}
