package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.LongStream;

/** Converts between history types and protobuf messages. */
final class RawProduce {
    /** Below the default call timeout, so that the broker's own timeout is exercised. */
    static final int TIMEOUT_MS = 2_000;

    private RawProduce() {}

    /** Returns a request with plain records, which the broker encodes. */
    static ProduceRequest request(TopicPartition partition, AckLevel acks, long[] values) {
        return request(acks, write(partition, values));
    }

    /** Returns a write of plain records. */
    static PartitionWrite.Builder write(TopicPartition partition, long[] values) {
        RecordList.Builder records = RecordList.newBuilder();
        for (long value : values) {
            records.addRecords(Record.newBuilder().setValue(ByteString.copyFrom(RecordValue.encode(value))));
        }
        return PartitionWrite.newBuilder().setTarget(wire(partition)).setRecords(records);
    }

    /** Returns an acks=all request with an encoded batch. */
    static ProduceRequest request(TopicPartition partition, ProducerStamp stamp, long[] values) {
        return request(AckLevel.ALL, write(partition, stamp, values));
    }

    /** Returns a write of an encoded batch. */
    static PartitionWrite.Builder write(TopicPartition partition, ProducerStamp stamp, long[] values) {
        RecordBatchBuilder batch = new RecordBatchBuilder(1_024);
        for (long value : values) {
            batch.append(value, null, ByteBuffer.wrap(RecordValue.encode(value)), List.of());
        }
        ByteString bytes = ByteString.copyFrom(batch.build(stamp));
        return PartitionWrite.newBuilder().setTarget(wire(partition)).setEncodedBatch(bytes);
    }

    static ProduceRequest request(AckLevel acks, PartitionWrite.Builder write) {
        return ProduceRequest.newBuilder()
                .setAcks(wire(acks))
                .setTimeoutMs(TIMEOUT_MS)
                .addWrites(write)
                .build();
    }

    static dev.balsa.proto.v1.TopicPartition wire(TopicPartition partition) {
        return dev.balsa.proto.v1.TopicPartition.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .build();
    }

    static dev.balsa.proto.v1.AckLevel wire(AckLevel acks) {
        return switch (acks) {
            case NONE -> dev.balsa.proto.v1.AckLevel.ACK_LEVEL_NONE;
            case LEADER -> dev.balsa.proto.v1.AckLevel.ACK_LEVEL_LEADER;
            case ALL -> dev.balsa.proto.v1.AckLevel.ACK_LEVEL_QUORUM;
        };
    }

    static Response.Sent sent(Appended appended) {
        AckLevel reached = switch (appended.getReached()) {
            case ACK_LEVEL_QUORUM -> AckLevel.ALL;
            case ACK_LEVEL_LEADER -> AckLevel.LEADER;
            // An unreported level counts as none, so the checker flags it if the request asked for more.
            case ACK_LEVEL_NONE, ACK_LEVEL_UNSPECIFIED, UNRECOGNIZED -> AckLevel.NONE;
        };
        long[] offsets = appended.getBaseOffset() < 0
                ? new long[0]
                : LongStream.rangeClosed(appended.getBaseOffset(), appended.getLastOffset())
                        .toArray();
        return new Response.Sent(reached, appended.getLeaderEpoch(), offsets);
    }
}
