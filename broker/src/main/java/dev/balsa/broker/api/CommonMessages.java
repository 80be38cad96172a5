package dev.balsa.broker.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordHeader;
import dev.balsa.proto.v1.TimestampType;
import dev.balsa.proto.v1.TopicPartition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Maps the small messages that many requests and responses contain. */
public final class CommonMessages {
    private CommonMessages() {}

    public static PartitionId partition(TopicPartition target) {
        return new PartitionId(target.getTopic(), target.getPartition());
    }

    public static List<PartitionId> partitions(List<TopicPartition> targets) {
        return targets.stream().map(CommonMessages::partition).toList();
    }

    public static TopicPartition target(PartitionId partition) {
        return TopicPartition.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .build();
    }

    /** The record of an uncompressed batch shares its bytes. */
    public static Record toWire(BatchRecord record, RecordBatch batch) {
        Record.Builder wire = Record.newBuilder().setOffset(record.offset()).setTimestampMs(record.timestampMs());
        if (batch.hasLogAppendTime()) {
            wire.setTimestampType(TimestampType.TIMESTAMP_TYPE_LOG_APPEND_TIME);
        }
        if (record.key() != null) {
            wire.setHasKey(true).setKey(bytes(record.key(), batch));
        }
        if (record.value() == null) {
            wire.setNullValue(true);
        } else {
            wire.setValue(bytes(record.value(), batch));
        }
        for (BatchRecord.Header header : record.headers()) {
            ByteBuffer value = header.value();
            RecordHeader.Builder wireHeader = RecordHeader.newBuilder().setKey(header.key());
            wire.addHeaders(value == null ? wireHeader.setNullValue(true) : wireHeader.setValue(bytes(value, batch)));
        }
        return wire.build();
    }

    /** Decompressed bytes are copied, since the reader reuses its window. */
    private static ByteString bytes(ByteBuffer buffer, RecordBatch batch) {
        return batch.isCompressed() ? ByteString.copyFrom(buffer) : UnsafeByteOperations.unsafeWrap(buffer);
    }

    /** Reads an {@code optional} field. */
    public static OptionalLong optional(boolean isSet, long value) {
        return isSet ? OptionalLong.of(value) : OptionalLong.empty();
    }

    /** Maps the failure of one partition. */
    public static PartitionError toPartitionError(Failure failure) {
        PartitionError.Builder error = PartitionError.newBuilder()
                .setCode(failure.reason().code().value())
                .setReason(failure.reason().name())
                .setMessage(failure.message())
                .setRetryAfterMs(failure.retryAfterMs())
                .setDefinitelyNotWritten(failure.definitelyNotWritten())
                .putAllMetadata(failure.metadata());
        LeaderAndEpoch leader = failure.leader();
        if (leader != null) {
            error.setLeader(toHint(leader));
        }
        return error.build();
    }

    /**
     * The inverse of {@link #toPartitionError}. An unknown reason becomes {@code INTERNAL}, with an
     * unknown outcome.
     */
    public static Failure toFailure(PartitionError error) {
        ErrorReason reason = ErrorReason.named(error.getReason()).orElse(ErrorReason.INTERNAL);
        LeaderHint hint = error.getLeader();
        return new Failure(
                reason,
                error.getMessage(),
                error.getDefinitelyNotWritten() && reason.isDefinite(),
                error.hasLeader() ? new LeaderAndEpoch(hint.getLeaderId(), hint.getLeaderEpoch()) : null,
                error.getRetryAfterMs(),
                error.getMetadataMap());
    }

    /** Wraps {@link #toFailure}. */
    public static <T> Result<T> toResult(PartitionError error) {
        return new Result.Failed<>(toFailure(error));
    }

    /** The hint has no address yet, since that depends on the listener through which it leaves. */
    public static LeaderHint toHint(LeaderAndEpoch leader) {
        return LeaderHint.newBuilder()
                .setLeaderId(leader.leaderId())
                .setLeaderEpoch(leader.leaderEpoch())
                .build();
    }

    /** Returns a callback that stores a failure in the error field of a message. */
    public static Consumer<Failure> into(Consumer<PartitionError> setter) {
        return failure -> setter.accept(toPartitionError(failure));
    }
}
