package dev.balsa.broker.api.fetch;

import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.OffsetBounds;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.FileBatch;
import dev.balsa.log.entry.StoredEntries;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalInt;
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
     * @param nextOffset the offset to fetch next
     */
    public static FetchedRecords of(List<ByteBuffer> batches, long nextOffset, OffsetBounds bounds) {
        return new FetchedRecords(new ReadOutcome.Found(
                batches,
                List.of(),
                batches.stream().mapToLong(ByteBuffer::remaining).sum(),
                nextOffset,
                0,
                bounds.highWatermark(),
                bounds.lastStableOffset(),
                bounds.logStartOffset(),
                bounds.leaderEpoch(),
                OptionalInt.empty(),
                StoredEntries.NONE,
                null));
    }

    private static RecordBatch parse(ByteBuffer batch) {
        try {
            return RecordBatch.of(batch);
        } catch (InvalidBatchException e) {
            throw new IllegalStateException("cannot parse a committed batch", e);
        }
    }

    boolean endsLongPoll(long requestedOffset, Isolation isolation) {
        return found.endsLongPoll(requestedOffset, isolation);
    }

    /** Whether the partition has further records, but the read has neither returned nor passed any. */
    boolean isStalled(long requestedOffset, Isolation isolation) {
        return nextOffset() <= requestedOffset
                && requestedOffset < found.endOffset(isolation)
                && preferredReplica().isEmpty();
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

    /**
     * Takes the place of {@link #batches}, which is then empty. Only a front end that {@link
     * dev.balsa.broker.api.RequestContext#sendsFiles sends files} gets any.
     */
    public List<FileBatch> fileBatches() {
        return found.fileBatches();
    }

    /** Whether there are batches, in memory or in files. */
    public boolean hasBatches() {
        return found.hasBatches();
    }

    /** The offset after the last batch, or the requested offset if there is none. */
    public long endOfBatches(long fromOffset) {
        if (!fileBatches().isEmpty()) {
            return fileBatches().getLast().nextOffset();
        }
        return batches().isEmpty() ? fromOffset : parse(batches().getLast()).nextOffset();
    }

    /** The offset to fetch next: after the last batch, and after any aborted ones that the read has passed. */
    public long nextOffset() {
        return found.nextOffset();
    }

    public long highWatermark() {
        return found.highWatermark();
    }

    /** The first offset of the oldest open transaction, or the high watermark; at least the log start offset. */
    public long lastStableOffset() {
        return found.lastStableOffset();
    }

    public long logStartOffset() {
        return found.logStartOffset();
    }

    public int leaderEpoch() {
        return found.leaderEpoch();
    }

    /** The broker from which the client should fetch this partition (KIP-392). There are no batches then. */
    public OptionalInt preferredReplica() {
        return found.preferredReplica();
    }

    /** Returns the buffers to their pool. Idempotent and thread-safe. */
    public void release() {
        if (released.compareAndSet(false, true)) {
            found.memory().close();
        }
    }
}
