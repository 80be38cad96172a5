package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.compression.Recompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchStamp;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Validates client batches down to each record, so that every acknowledged batch is readable. Compressed records are
 * streamed through a window. The header is corrected, and the codec changed if the topic names another. A client's
 * {@link DeadLetterOrigin} is renamed, so that no redrive trusts it. Thread-safe.
 */
public final class BatchValidator {
    /** Bounds the objects that a reader creates for one record. */
    public static final int MAX_HEADERS = 65_536;

    private static final byte[] NO_WINDOW = {};

    /** Decides whether a writer that is not an ordinary client may store the dead letters of a topic. */
    public interface OriginCheck {
        void require(String topic) throws FailureException;
    }

    private record Scan(long maxTimestampMs, int recordBytes, boolean renamesOrigin) {}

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
        if (bytes.remaining() > policy.batchLimit().maxBytes()) {
            throw policy.batchLimit().exceededBy(bytes.remaining()).toException();
        }
        return parse(bytes);
    }

    /** Checks only the framing. */
    public static RecordBatch parse(ByteBuffer bytes) throws FailureException {
        try {
            return RecordBatch.of(bytes);
        } catch (InvalidBatchException e) {
            throw toFailure(e);
        }
    }

    /** Whether {@link #validate} may take too long for an event loop. A compressed batch may expand to 64 MiB. */
    public static boolean isExpensive(RecordBatch batch, ProducePolicy policy) {
        return batch.isCompressed()
                || batch.sizeBytes() > BatchLimit.MAX_REGULAR_BYTES
                || (policy.compression() != null && policy.compression().codec() != CompressionType.NONE);
    }

    /**
     * Validates a parsed batch, and returns it as it is to be stored.
     *
     * @throws FailureException as {@link #parse}, or {@code INVALID_TIMESTAMP}
     */
    public CheckedBatch validate(RecordBatch received, ProducePolicy policy) throws FailureException {
        return validate(received, policy, null);
    }

    /**
     * Like {@link #validate(RecordBatch, ProducePolicy)}, for any writer.
     *
     * @param origins null for an ordinary client. Otherwise each {@link DeadLetterOrigin} must pass it, and is kept.
     */
    public CheckedBatch validate(RecordBatch received, ProducePolicy policy, @Nullable OriginCheck origins)
            throws FailureException {
        try {
            received.verifyChecksum();
            if (policy.isMirrored()) {
                received.verifySparseHeader();
            } else {
                received.verifyHeader();
            }
            if (received.isControl()) {
                throw invalid(
                        "the batch is marked as a control batch, which this broker does not accept from clients; clear that attribute");
            }
            boolean keepsAppendTime = policy.isMirrored() && received.hasLogAppendTime();
            RecordBatch batch = received.hasLogAppendTime() != keepsAppendTime || received.hasUnusedAttributes()
                    ? withTimestamp(received, keepsAppendTime, received.maxTimestampMs())
                    : received;
            Scan scan = scanRecords(batch, policy, origins);
            long maxTimestampMs = keepsAppendTime ? batch.maxTimestampMs() : scan.maxTimestampMs();
            // Time lookups rely on this field, and kafkajs 2.2.4 writes it too low if only some records have a
            // timestamp.
            if (maxTimestampMs != batch.maxTimestampMs()) {
                batch = withTimestamp(batch, keepsAppendTime, maxTimestampMs);
            }
            Recompressor compression = policy.compression();
            if (compression == null && scan.renamesOrigin()) {
                compression = new Recompressor(batch.compressionType(), CompressionLevels.DEFAULT);
            }
            if (compression != null && (scan.renamesOrigin() || compression.codec() != batch.compressionType())) {
                batch = recompress(batch, scan, compression, policy.batchLimit());
            }
            return new CheckedBatch(
                    batch.bytes(),
                    batch.recordCount(),
                    batch.offsetCount(),
                    maxTimestampMs,
                    policy.timestampType(),
                    batch.producerId(),
                    batch.producerEpoch(),
                    batch.baseSequence(),
                    batch.lastSequence(),
                    batch.isTransactional(),
                    policy.isMirrored());
        } catch (InvalidBatchException e) {
            throw toFailure(e);
        }
    }

    private RecordBatch recompress(RecordBatch batch, Scan scan, Recompressor compression, BatchLimit limit)
            throws InvalidBatchException, FailureException {
        byte[] window = takeWindow();
        Recompressor.Result result =
                compression.recompress(batch, scan.renamesOrigin(), scan.recordBytes(), limit.maxBytes(), window);
        windows.add(window);
        if (result.batch() == null) {
            String cause = scan.renamesOrigin()
                    ? "compressed again to rename its header " + DeadLetterOrigin.HEADER + ", "
                    : "with the topic's compression.type, ";
            throw limit.exceededBy(cause, result.sizeBytes()).toException();
        }
        return result.batch();
    }

    private Scan scanRecords(RecordBatch batch, ProducePolicy policy, @Nullable OriginCheck origins)
            throws FailureException {
        byte[] window = batch.isCompressed() ? takeWindow() : NO_WINDOW;
        RecordRules rules = new RecordRules(policy, batch.isCompressed(), clock.millis());
        int index = 0;
        try (RecordReader reader = decompressor.stream(batch, window, policy.maxPayloadBytes())) {
            reader.limitRecordBytes(policy.maxRecordBytes());
            long largestMs = RecordBatch.NO_TIMESTAMP;
            int recordBytes = 0;
            for (; reader.hasNext(); index++) {
                long timestampMs = reader.skip();
                rules.check(index, reader, timestampMs);
                if (origins != null) {
                    Optional<DeadLetterOrigin> origin = DeadLetterOrigin.parse(reader.lastOrigin());
                    if (origin.isPresent()) {
                        origins.require(origin.get().topic());
                    }
                }
                largestMs = Math.max(largestMs, timestampMs);
                recordBytes += reader.lastSizeBytes();
            }
            rules.requireNoViolation();
            // Some Kafka clients take their position from records, and would never pass a gap that ends a batch.
            if (policy.isMirrored() && index > 0 && reader.lastOffset() != batch.lastOffset()) {
                throw invalid("the batch ends in a gap; send those offsets as a batch without records");
            }
            return new Scan(largestMs, recordBytes, origins == null && reader.hasSkippedOrigin());
        } catch (InvalidBatchException e) {
            throw e.problem() == InvalidBatchException.Problem.RECORD ? malformed(index, e) : toFailure(e);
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

    private static FailureException malformed(int index, InvalidBatchException e) {
        Failure failure = toFailure(e).failure();
        BitSet indexes = new BitSet();
        indexes.set(index);
        return failure.with("record_index", Integer.toString(index))
                .withRecordErrors(List.of(new Failure.RecordErrors(failure.message(), indexes)))
                .toException();
    }

    private static RecordBatch withTimestamp(RecordBatch batch, boolean isAppendTime, long maxTimestampMs)
            throws InvalidBatchException {
        return RecordBatch.of(BatchStamp.withTimestamp(batch.bytes(), isAppendTime, maxTimestampMs));
    }

    private static FailureException toFailure(InvalidBatchException e) {
        if (e.problem() == InvalidBatchException.Problem.PAYLOAD_TOO_LARGE) {
            return new FailureException(
                    ErrorReason.RECORD_TOO_LARGE,
                    e.getMessage()
                            + "; send smaller batches or records, or for up to 64 MiB give the brokers 1 GiB of heap");
        }
        return e.isCorruption()
                ? new FailureException(
                        ErrorReason.CORRUPT_BATCH,
                        "corrupt record batch: " + e.getMessage() + "; nothing was written, retrying is safe")
                : invalid("invalid record batch: " + e.getMessage() + "; nothing was written, correct the producer");
    }

    private static FailureException invalid(String message) {
        return new FailureException(ErrorReason.INVALID_RECORD, message);
    }
}
