package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import java.nio.ByteBuffer;

/**
 * A client batch that has passed stateless validation. Its bytes must not be modified afterwards.
 *
 * @param bytes the batch from position to limit, read-only
 * @param producerId -1 for a non-idempotent batch, as are the epoch and sequences
 */
public record CheckedBatch(
        ByteBuffer bytes,
        int recordCount,
        long maxTimestampMs,
        long producerId,
        int producerEpoch,
        int baseSequence,
        int lastSequence) {
    /**
     * Validates a batch, reading each byte at most twice. Thread-safe.
     *
     * @param maxBatchBytes the partition's size limit, which is checked first
     * @throws FailureException {@code RECORD_TOO_LARGE}, {@code CORRUPT_BATCH} or {@code INVALID_RECORD}
     */
    public static CheckedBatch of(ByteBuffer bytes, int maxBatchBytes) throws FailureException {
        if (bytes.remaining() > maxBatchBytes) {
            throw tooLarge(bytes.remaining(), maxBatchBytes).toException();
        }
        try {
            RecordBatch batch = RecordBatch.of(bytes);
            batch.verify();
            if (batch.isTransactional() || batch.isControl()) {
                throw invalid("the batch is marked as " + (batch.isControl() ? "a control batch" : "transactional")
                        + ", which this broker does not accept from clients; clear that attribute");
            }
            return new CheckedBatch(
                    batch.bytes(),
                    batch.recordCount(),
                    batch.maxTimestampMs(),
                    batch.producerId(),
                    batch.producerEpoch(),
                    batch.baseSequence(),
                    batch.lastSequence());
        } catch (InvalidBatchException e) {
            throw toFailure(e);
        }
    }

    /** Returns the error for an oversized batch. */
    public static Failure tooLarge(long sizeBytes, int maxBatchBytes) {
        return Failure.of(
                        ErrorReason.RECORD_TOO_LARGE,
                        "a batch of " + sizeBytes + " bytes exceeds the broker's limit of " + maxBatchBytes
                                + " bytes; send smaller batches or raise message.max.bytes on all brokers")
                .with("max_message_bytes", Integer.toString(maxBatchBytes));
    }

    public int sizeBytes() {
        return bytes.remaining();
    }

    public boolean isIdempotent() {
        return producerId >= 0;
    }

    private static FailureException toFailure(InvalidBatchException e) {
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
