package dev.balsa.broker.api;

import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.StoredEntries;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Committed batches of one partition. The buffers may be pooled: they stay valid until {@link #release}, so a
 * front end can write them asynchronously. Buffers that are never released are garbage collected.
 */
public final class FetchedRecords {
    private final ReadOutcome.Found found;
    private final AtomicBoolean released = new AtomicBoolean();

    FetchedRecords(ReadOutcome.Found found) {
        this.found = found;
    }

    /**
     * Wraps batches that another broker has read.
     *
     * @param offset the offset that was requested
     */
    public static FetchedRecords of(
            List<ByteBuffer> batches, long offset, long highWatermark, long logStartOffset, int leaderEpoch) {
        try {
            return new FetchedRecords(new ReadOutcome.Found(
                    batches,
                    batches.stream().mapToLong(ByteBuffer::remaining).sum(),
                    batches.isEmpty()
                            ? offset
                            : RecordBatch.of(batches.getLast()).nextOffset(),
                    highWatermark,
                    logStartOffset,
                    leaderEpoch,
                    StoredEntries.NONE));
        } catch (InvalidBatchException e) {
            throw new IllegalStateException("cannot parse a committed batch", e);
        }
    }

    long sizeBytes() {
        return found.sizeBytes();
    }

    /** Releases the batches, and returns the result of an empty read at the requested offset. */
    FetchedRecords discardBatches(long offset) {
        release();
        return new FetchedRecords(found.withoutBatches(offset));
    }

    /**
     * Whole RecordBatch v2 batches in offset order, not to be modified. The first may start before the fetch offset.
     */
    public List<ByteBuffer> batches() {
        return found.batches();
    }
    /** The offset after the last batch. */
    public long nextOffset() {
        return found.nextOffset();
    }

    public long highWatermark() {
        return found.highWatermark();
    }

    public long logStartOffset() {
        return found.logStartOffset();
    }

    public int leaderEpoch() {
        return found.leaderEpoch();
    }
    /** Returns the buffers to their pool. Idempotent and thread-safe. */
    public void release() {
        if (released.compareAndSet(false, true)) {
            found.memory().close();
        }
    }
}
