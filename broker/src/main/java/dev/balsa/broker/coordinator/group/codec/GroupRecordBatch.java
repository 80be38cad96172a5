package dev.balsa.broker.coordinator.group.codec;

import dev.balsa.broker.coordinator.RecordValues;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The group records of one round.
 *
 * @param timeMs the leader's timestamp; never decreases within a log
 */
public record GroupRecordBatch(List<GroupRecord> records, long timeMs) {
    public GroupRecordBatch {
        records = List.copyOf(records);
    }

    /** Requires at least one record. */
    public ByteBuffer encode() {
        List<ByteBuffer> values = records.stream()
                .map(record -> ByteBuffer.wrap(GroupRecordCodec.encode(record)))
                .toList();
        return new RecordValues(values, timeMs).encode();
    }

    /** @throws GroupFormatException if the payload is not a batch of group records */
    public static GroupRecordBatch decode(ByteBuffer payload) throws GroupFormatException {
        RecordValues batch;
        try {
            batch = RecordValues.decode(payload);
        } catch (IOException e) {
            throw new GroupFormatException("the group log contains " + e.getMessage());
        }
        List<GroupRecord> records = new ArrayList<>(batch.values().size());
        for (ByteBuffer value : batch.values()) {
            records.add(GroupRecordCodec.decode(value));
        }
        return new GroupRecordBatch(records, batch.timeMs());
    }
}
