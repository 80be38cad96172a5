package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.IndexedBatch;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses and indexes batches within the broker's budgets. A small batch can expand to 64 MiB in every queue of
 * its topic at once, so memory is reserved before a large allocation. Not thread-safe.
 */
final class BatchDecoder {
    private final Decompressor decompressor = new Decompressor();
    private final List<Long> reservations = new ArrayList<>();
    private final QueueMemory memory;
    private final long ownBytes;

    /** @param ownBytes what the queue has cached */
    BatchDecoder(QueueMemory memory, long ownBytes) {
        this.memory = memory;
        this.ownBytes = ownBytes;
    }

    /** @throws FailureException {@code THROTTLED} if the memory is lacking */
    IndexedBatch decode(RecordBatch batch) throws InvalidBatchException, FailureException {
        ByteBuffer small = batch.isCompressed() ? decompressIfSmall(batch) : ByteBuffer.allocate(0);
        if (small != null) {
            reserve(IndexedBatch.heapBytes(batch, small.capacity()));
            return new IndexedBatch(batch, (_, _, _) -> small);
        }
        if (!memory.largeRecords.admits(ownBytes)) {
            throw QueueMemory.exhausted().toException();
        }
        int sizeBytes = decompressor.measure(batch);
        reserve(IndexedBatch.heapBytes(batch, sizeBytes));
        return new IndexedBatch(batch, (_, _, _) -> decompressor.decompressMeasured(batch, sizeBytes));
    }

    private @Nullable ByteBuffer decompressIfSmall(RecordBatch batch) throws InvalidBatchException {
        try {
            return decompressor.decompress(batch.compressionType(), batch.payload(), QueueMemory.MAX_REGULAR_BYTES);
        } catch (InvalidBatchException e) {
            if (e.problem() != InvalidBatchException.Problem.PAYLOAD_TOO_LARGE) {
                throw e;
            }
            return null;
        }
    }

    private void reserve(long bytes) throws FailureException {
        if (bytes > memory.largeRecords.account.maxBytes()) {
            throw Failure.of(
                            ErrorReason.THROTTLED,
                            "the queue's next batch expands to " + (bytes >> 20) + " MiB; give the brokers more than "
                                    + HeapUse.QUEUE_LARGE_RECORDS.heapFor(Math.ceilDiv(bytes, 1 << 20))
                                    + " MiB of heap")
                    .withRetryAfterMs(1_000)
                    .toException();
        }
        if (!memory.forRecords(bytes).tryAdd(bytes, ownBytes)) {
            throw QueueMemory.exhausted().toException();
        }
        reservations.add(bytes);
    }

    /** Call it once, after the results have been charged or discarded. */
    void release() {
        reservations.forEach(bytes -> memory.addRecords(-bytes));
    }
}
