package dev.balsa.broker.partition.produce;

import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.TimestampType;
import java.nio.ByteBuffer;

/**
 * A client batch that has passed {@link BatchValidator}. Its bytes must not be modified afterwards.
 *
 * @param bytes the batch from position to limit, read-only; with CreateTime timestamps unless it is mirrored
 * @param offsetCount the size of its offset range, which only in a mirrored batch can exceed the number of records
 * @param timestampType the type with which the batch is to be appended
 * @param producerId negative for a non-idempotent batch, whose epoch and sequences have no meaning
 */
public record CheckedBatch(
        ByteBuffer bytes,
        int recordCount,
        int offsetCount,
        long maxTimestampMs,
        TimestampType timestampType,
        long producerId,
        int producerEpoch,
        int baseSequence,
        int lastSequence,
        boolean isTransactional,
        boolean isMirrored) {
    public int sizeBytes() {
        return bytes.remaining();
    }

    /** The size that counts toward a queue. The produce budget limits the number of larger batches. */
    public int queuedBytes() {
        return Math.min(sizeBytes(), BatchLimit.MAX_REGULAR_BYTES);
    }

    public boolean isIdempotent() {
        return producerId >= 0;
    }
}
