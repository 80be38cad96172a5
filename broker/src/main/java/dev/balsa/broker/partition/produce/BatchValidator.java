package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchStamp;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Validates client batches down to each record, so that every acknowledged batch is readable. Compressed records are
 * streamed through a window and never recompressed; only the header is corrected. Thread-safe.
 */
public final class BatchValidator {
    /** Bounds the objects that a reader creates for one record. */
    public static final int MAX_HEADERS = 65_536;

    private static final byte[] NO_WINDOW = {};

    private final WallClock clock;
    private final Decompressor decompressor = new Decompressor();
    /** Holds at most one per validating thread. */
    private final Queue<byte[]> windows = new ConcurrentLinkedQueue<>();

    public BatchValidator(WallClock clock) {
        this.clock = clock;
    }

    /**
     * Checks the size and framing of a batch, in constant time.
     *
     * @throws FailureException {@code RECORD_TOO_LARGE}, {@code CORRUPT_BATCH} or {@code INVALID_RECORD}
     */
    public static RecordBatch parse(ByteBuffer bytes, ProducePolicy policy) throws FailureException {
        if (bytes.remaining() > policy.maxBatchBytes()) {
            throw ProducePolicy.tooLarge(bytes.remaining(), policy.maxBatchBytes())
                    .toException();
        }
        try {
            return RecordBatch.of(bytes);
        } catch (InvalidBatchException e) {
            throw toFailure(e);
        }
    }

    /**
     * Validates a parsed batch. A compressed one may expand to 64 MiB, so do not pass it on an event loop.
     *
     * @throws FailureException as {@link #parse}, or {@code INVALID_TIMESTAMP}
     */
    public CheckedBatch validate(RecordBatch received, ProducePolicy policy) throws FailureException {
        try {
            received.verifyChecksum();
            received.verifyHeader();
            if (received.isControl()) {
                throw invalid(
                        "the batch is marked as a control batch, which this broker does not accept from clients; clear that attribute");
            }
            RecordBatch batch = received.hasLogAppendTime() || received.hasUnusedAttributes()
                    ? withCreateTime(received, received.maxTimestampMs())
                    : received;
            long maxTimestampMs = scanRecords(batch, policy.cleanup().compacts());
            checkTimestamp(maxTimestampMs, policy);
            // Time lookups rely on this field, and kafkajs 2.2.4 writes it too low if only some records have a
            // timestamp.
            if (maxTimestampMs != batch.maxTimestampMs()) {
                batch = withCreateTime(batch, maxTimestampMs);
            }
            return new CheckedBatch(
                    batch.bytes(),
                    batch.recordCount(),
                    maxTimestampMs,
                    policy.timestampType(),
                    batch.producerId(),
                    batch.producerEpoch(),
                    batch.baseSequence(),
                    batch.lastSequence(),
                    batch.isTransactional());
        } catch (InvalidBatchException e) {
            throw toFailure(e);
        }
    }

    /** Returns the largest timestamp. */
    private long scanRecords(RecordBatch batch, boolean needsKeys) throws InvalidBatchException, FailureException {
        byte[] window = batch.isCompressed() ? takeWindow() : NO_WINDOW;
        try (RecordReader reader = decompressor.stream(batch, window)) {
            long largestMs = RecordBatch.NO_TIMESTAMP;
            while (reader.hasNext()) {
                largestMs = Math.max(largestMs, reader.skip());
                if (needsKeys && !reader.lastHasKey()) {
                    throw invalid("record " + (reader.lastOffset() - batch.baseOffset())
                            + " of the batch has no key, which a compacted topic requires; nothing was written, give every"
                            + " record a key or set cleanup.policy=delete");
                }
                if (reader.lastHeaderCount() > MAX_HEADERS) {
                    throw invalid("a record has " + reader.lastHeaderCount() + " headers; send at most " + MAX_HEADERS);
                }
            }
            return largestMs;
        } finally {
            if (batch.isCompressed()) {
                windows.add(window);
            }
        }
    }

    private byte[] takeWindow() {
        byte[] window = windows.poll();
        return window == null ? new byte[Decompressor.WINDOW_BYTES] : window;
    }

    private void checkTimestamp(long timestampMs, ProducePolicy policy) throws FailureException {
        long aheadMs = timestampMs - Math.max(0, clock.millis());
        if (policy.timestampType() == TimestampType.CREATE_TIME && aheadMs > policy.maxTimestampAheadMs()) {
            throw Failure.of(
                            ErrorReason.INVALID_TIMESTAMP,
                            "the timestamp " + timestampMs + " is " + aheadMs
                                    + " ms ahead of the broker's clock, and the topic allows "
                                    + policy.maxTimestampAheadMs()
                                    + "; send milliseconds since 1970, check both clocks, or raise the topic option"
                                    + " message.timestamp.after.max.ms")
                    .toException();
        }
    }

    private static RecordBatch withCreateTime(RecordBatch batch, long maxTimestampMs) throws InvalidBatchException {
        return RecordBatch.of(BatchStamp.withTimestamp(batch.bytes(), false, maxTimestampMs));
    }

    private static FailureException toFailure(InvalidBatchException e) {
        if (e.problem() == InvalidBatchException.Problem.PAYLOAD_TOO_LARGE) {
            return Failure.of(ErrorReason.RECORD_TOO_LARGE, e.getMessage() + "; send smaller batches or records")
                    .toException();
        }
        return e.isCorruption()
                ? Failure.of(
                                ErrorReason.CORRUPT_BATCH,
                                "corrupt record batch: " + e.getMessage() + "; nothing was written, retrying is safe")
                        .toException()
                : invalid("invalid record batch: " + e.getMessage() + "; nothing was written, correct the producer");
    }

    private static FailureException invalid(String message) {
        return Failure.of(ErrorReason.INVALID_RECORD, message).toException();
    }
}
