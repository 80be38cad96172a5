package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.Header;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.producer.BatchOutcome.Result;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.BatchStamp;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A batch, from its first append to its callbacks. Guarded by the {@link PartitionBuffer} lock until drained, then
 * confined to the sender thread.
 */
final class ProducerBatch {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerBatch.class);

    /** Upper bound on a record's encoding overhead, used to reserve memory. */
    static final int RECORD_OVERHEAD_BYTES = 40;

    private final TopicPartition partition;
    private final long createdAtMs;
    private final BatchOutcome outcome = new BatchOutcome();
    private final RecordBatchBuilder builder;
    private final List<DeliveryFuture> deliveries;
    private long reservedBytes;
    private int uncompressedBytes;
    private int largestRecordBytes;

    private @Nullable ByteBuffer bytes;
    private @Nullable ProducerStamp stamp;
    private @Nullable SentRequest sentIn;
    private Result.@Nullable Written written;
    private int failures;
    private int timesSent;
    private boolean outcomeUnknown;
    private boolean done;

    /**
     * Creates an empty batch.
     *
     * @param createdAtMs monotonic time
     * @param array initial storage, replaced if it is too small
     * @param initialRecords the expected record count
     */
    ProducerBatch(TopicPartition partition, long createdAtMs, byte[] array, int initialRecords) {
        this.partition = partition;
        this.createdAtMs = createdAtMs;
        this.builder = new RecordBatchBuilder(array);
        this.deliveries = new ArrayList<>(initialRecords);
    }

    /** Creates one half of a split batch. */
    private ProducerBatch(
            ProducerBatch whole, RecordBatchBuilder builder, List<DeliveryFuture> deliveries, long reservedBytes) {
        this.partition = whole.partition;
        this.createdAtMs = whole.createdAtMs;
        this.builder = builder;
        this.reservedBytes = reservedBytes;
        this.outcomeUnknown = whole.outcomeUnknown;
        this.deliveries = new ArrayList<>();
        for (int i = 0; i < deliveries.size(); i++) {
            this.deliveries.add(deliveries.get(i).movedTo(outcome, i));
        }
    }

    /** Appends a record, or returns null if a non-empty batch would exceed {@code maxBytes}. */
    @Nullable
    DeliveryFuture tryAppend(OutgoingRecord record, int maxBytes) {
        byte[] key = record.key();
        byte[] value = record.value();
        int before = builder.sizeBytes();
        if (!builder.appendIfFits(record.timestampMs(), key, value, headers(record.headers()), maxBytes)) {
            return null;
        }
        largestRecordBytes = Math.max(largestRecordBytes, builder.sizeBytes() - before);
        reservedBytes += record.reservedBytes();
        DeliveryFuture delivery = new DeliveryFuture(
                partition,
                outcome,
                builder.recordCount() - 1,
                record.timestampMs(),
                key == null ? -1 : key.length,
                value == null ? -1 : value.length,
                record.callback());
        deliveries.add(delivery);
        return delivery;
    }

    private static @Nullable ByteBuffer wrap(byte @Nullable [] bytes) {
        return bytes == null ? null : ByteBuffer.wrap(bytes);
    }

    static List<BatchRecord.Header> headers(List<Header> headers) {
        if (headers.isEmpty()) {
            return List.of();
        }
        List<BatchRecord.Header> wrapped = new ArrayList<>(headers.size());
        for (Header header : headers) {
            wrapped.add(new BatchRecord.Header(header.key(), wrap(header.value())));
        }
        return wrapped;
    }

    /** Compresses the records. Requires exclusive access; no appends may follow. */
    void compress(PayloadCompressor compressor) {
        uncompressedBytes = builder.sizeBytes();
        try {
            builder.compress(compressor);
        } catch (IOException e) {
            throw new UncheckedIOException("in-memory compression failed", e);
        }
    }

    /** Finalizes the batch with its initial sequence number. */
    void close(ProducerStamp producer) {
        stamp = producer;
        bytes = builder.build(producer);
    }

    /** Assigns a new sequence to a copy of the bytes, since the transport may still reference the original. */
    void restamp(ProducerStamp producer) {
        ByteBuffer old = bytes();
        ByteBuffer copy = ByteBuffer.allocate(old.remaining());
        copy.put(old.duplicate()).flip();
        BatchStamp.producer(copy, producer);
        stamp = producer;
        bytes = copy;
    }

    /**
     * Splits a closed batch into two unclosed halves and completes it as split.
     *
     * @param records the batch's decoded records; at least two
     */
    List<ProducerBatch> split(List<BatchRecord> records) {
        int half = records.size() / 2;
        ProducerBatch first = part(records, 0, half, reservedBytes / 2);
        ProducerBatch second = part(records, half, records.size(), reservedBytes - reservedBytes / 2);
        done = true;
        outcome.complete(new Result.Split(half, first.outcome, second.outcome));
        return List.of(first, second);
    }

    private ProducerBatch part(List<BatchRecord> records, int from, int to, long partReservedBytes) {
        RecordBatchBuilder part = new RecordBatchBuilder(bytes().remaining() / 2);
        for (BatchRecord record : records.subList(from, to)) {
            part.append(record.timestampMs(), record.key(), record.value(), record.headers());
        }
        return new ProducerBatch(this, part, deliveries.subList(from, to), partReservedBytes);
    }

    /** Runs the callbacks, then completes the futures. Idempotent. */
    void complete(Result result, MemoryBudget budget) {
        if (done) {
            return;
        }
        done = true;
        // Release first, so that a callback that sends a record finds room.
        budget.release(reservedBytes);
        int withoutCallback = 0;
        for (DeliveryFuture delivery : deliveries) {
            withoutCallback += delivery.notifyCallback(result) ? 0 : 1;
        }
        if (withoutCallback > 0 && result instanceof Result.Failed failed) {
            LOG.warn(
                    "Failed to send {} records to {}: {}",
                    withoutCallback,
                    partition,
                    failed.failure().getMessage());
        }
        outcome.complete(result);
    }

    void fail(BalsaException failure, MemoryBudget budget) {
        complete(new Result.Failed(failure), budget);
    }

    TopicPartition partition() {
        return partition;
    }

    BatchOutcome outcome() {
        return outcome;
    }

    long createdAtMs() {
        return createdAtMs;
    }

    /** Returns the current size of an open batch, before compression. */
    int openSizeBytes() {
        return builder.sizeBytes();
    }

    int uncompressedBytes() {
        return Math.max(uncompressedBytes, builder.sizeBytes());
    }

    int largestRecordBytes() {
        return largestRecordBytes;
    }

    int recordCount() {
        return builder.recordCount();
    }

    boolean isClosed() {
        return bytes != null;
    }

    /** The closed batch, from position to limit. */
    ByteBuffer bytes() {
        if (bytes == null) {
            throw new IllegalStateException("the batch is still open");
        }
        return bytes;
    }

    int sizeBytes() {
        return isClosed() ? bytes().remaining() : Math.max(builder.sizeBytes(), RecordBatch.HEADER_BYTES);
    }

    ProducerStamp stamp() {
        if (stamp == null) {
            throw new IllegalStateException("the batch is still open");
        }
        return stamp;
    }

    /** Returns the in-flight request that carries this batch, or null. */
    @Nullable
    SentRequest sentIn() {
        return sentIn;
    }

    void sentIn(@Nullable SentRequest request) {
        sentIn = request;
        timesSent += request == null ? 0 : 1;
    }

    boolean wasSent() {
        return timesSent > 0;
    }

    /** Returns the acknowledgement, which is held until earlier batches complete, or null. */
    Result.@Nullable Written written() {
        return written;
    }

    void written(Result.Written response) {
        written = response;
    }

    /**
     * Returns the backing array if it is safe to reuse, or null. It is safe only after a single, acknowledged send: an
     * abandoned request may still be queued in a closing stream and would transmit the overwritten bytes.
     */
    byte @Nullable [] reusableArray() {
        boolean mayBeRead = written == null || timesSent != 1;
        // Arrays of compressed batches are too small to reuse for uncompressed records.
        return mayBeRead || uncompressedBytes > 0 ? null : bytes().array();
    }

    int failures() {
        return failures;
    }

    void countFailure() {
        failures++;
    }

    /** Returns whether an unacknowledged attempt may have been written. */
    boolean isOutcomeUnknown() {
        return outcomeUnknown;
    }

    /** Irreversible: a later rejection applies only to that attempt. */
    void markOutcomeUnknown() {
        outcomeUnknown = true;
    }

    /** Returns whether the callbacks have run. An expired batch may still be in flight. */
    boolean isDone() {
        return done;
    }
}
