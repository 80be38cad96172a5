package dev.balsa.broker.grpc;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.produce.SplitWrite;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.ByteStrings;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordHeader;
import dev.balsa.proto.v1.RecordList;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Turns the payload of a write into a record batch. An encoded batch is passed through without a copy. */
final class BatchEncoder {
    private static final int INITIAL_BYTES = 1024;

    private final InstantSource clock;

    BatchEncoder(InstantSource clock) {
        this.clock = clock;
    }

    /** @throws FailureException if the payload is missing, invalid or too large */
    ByteBuffer batch(PartitionWrite write, boolean isTransactional, BatchLimit limit) throws FailureException {
        return switch (write.getPayloadCase()) {
            case ENCODED_BATCH -> {
                if (write.hasProducer()) {
                    throw invalid(
                            ErrorReason.INVALID_REQUEST,
                            "a write sets producer and encoded_batch, which has its own producer fields");
                }
                yield ByteStrings.view(write.getEncodedBatch());
            }
            case RECORDS -> encode(write.getRecords(), stamp(write, isTransactional), limit);
            case PAYLOAD_NOT_SET ->
                throw invalid(ErrorReason.INVALID_REQUEST, "a write carries neither records nor an encoded batch");
        };
    }

    private static ProducerStamp stamp(PartitionWrite write, boolean isTransactional) throws FailureException {
        if (isTransactional && !write.hasProducer()) {
            throw invalid(
                    ErrorReason.INVALID_REQUEST,
                    "the request has a transactional_id, but a write does not set producer");
        }
        if (!write.hasProducer()) {
            return ProducerStamp.NONE;
        }
        ProducerSequence producer = write.getProducer();
        int epoch = producer.getProducerEpoch();
        if (producer.getProducerId() < 0 || epoch < 0 || epoch > Short.MAX_VALUE || producer.getBaseSequence() < 0) {
            throw invalid(
                    ErrorReason.INVALID_REQUEST,
                    "producer_id, producer_epoch and base_sequence must not be negative, nor the epoch above "
                            + Short.MAX_VALUE);
        }
        return new ProducerStamp(producer.getProducerId(), (short) epoch, producer.getBaseSequence(), isTransactional);
    }

    private ByteBuffer encode(RecordList list, ProducerStamp stamp, BatchLimit limit) throws FailureException {
        if (list.getRecordsCount() == 0) {
            throw invalid(ErrorReason.INVALID_REQUEST, "a write carries an empty list of records");
        }
        long nowMs = clock.millis();
        RecordBatchBuilder builder = new RecordBatchBuilder(INITIAL_BYTES);
        for (Record each : list.getRecordsList()) {
            append(builder, each, nowMs, limit);
        }
        return builder.build(stamp);
    }

    private static void append(RecordBatchBuilder builder, Record each, long nowMs, BatchLimit limit)
            throws FailureException {
        if (each.getTimestampMs() < 0) {
            throw invalid(ErrorReason.INVALID_RECORD, "a record has the negative timestamp " + each.getTimestampMs());
        }
        if (each.getNullValue() && !each.getValue().isEmpty()) {
            throw invalid(
                    ErrorReason.INVALID_RECORD,
                    "a record has null_value set and a value of "
                            + each.getValue().size() + " bytes");
        }
        long timestampMs = each.getTimestampMs() == 0 ? nowMs : each.getTimestampMs();
        @Nullable ByteBuffer key = SplitWrite.hasKey(each) ? each.getKey().asReadOnlyByteBuffer() : null;
        @Nullable
        ByteBuffer value = each.getNullValue() ? null : each.getValue().asReadOnlyByteBuffer();
        List<BatchRecord.Header> headers = headers(each);
        long sizeBytes = builder.sizeBytesWith(timestampMs, key, value, headers);
        if (sizeBytes > limit.maxBytes()) {
            throw limit.exceededBy(sizeBytes).toException();
        }
        builder.append(timestampMs, key, value, headers);
    }

    private static List<BatchRecord.Header> headers(Record each) {
        return each.getHeadersList().stream().map(BatchEncoder::header).toList();
    }

    private static BatchRecord.Header header(RecordHeader header) {
        ByteString value = header.getValue();
        return new BatchRecord.Header(header.getKey(), header.getNullValue() ? null : value.asReadOnlyByteBuffer());
    }

    private static FailureException invalid(ErrorReason reason, String message) {
        return new FailureException(reason, message + "; correct the producer");
    }
}
