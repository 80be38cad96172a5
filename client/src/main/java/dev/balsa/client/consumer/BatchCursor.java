package dev.balsa.client.consumer;

import dev.balsa.client.TimestampType;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** Iterates over the records in one partition's fetched batches. */
final class BatchCursor {
    private final boolean checkCrcs;
    private final Decompressor decompressor = new Decompressor();
    private final Deque<RecordBatch> batches = new ArrayDeque<>();
    private final Deque<AfterBatch> tasks = new ArrayDeque<>();
    private @Nullable RecordReader reader;
    private @Nullable BatchRecord peeked;
    private long bufferedBytes;

    private record AfterBatch(RecordBatch batch, Runnable task) {}

    BatchCursor(boolean checkCrcs) {
        this.checkCrcs = checkCrcs;
    }

    void add(RecordBatch batch) {
        batches.addLast(batch);
        bufferedBytes += batch.sizeBytes();
    }

    /** Runs a task once all batches added so far are consumed. {@link #clear} discards the task. */
    void whenRead(Runnable task) {
        RecordBatch last = batches.peekLast();
        if (last == null) {
            task.run();
        } else {
            tasks.addLast(new AfterBatch(last, task));
        }
    }

    /** Returns the size of the batches that are not fully consumed. */
    long bufferedBytes() {
        return bufferedBytes;
    }

    void clear() {
        batches.clear();
        tasks.clear();
        reader = null;
        peeked = null;
        bufferedBytes = 0;
    }

    /** Term of the leader that wrote the record {@link #peek} returned. */
    int leaderEpoch() {
        RecordBatch first = batches.peekFirst();
        return first == null ? -1 : first.leaderEpoch();
    }

    /** The timestamp type of the record {@link #peek} returned. */
    TimestampType timestampType() {
        RecordBatch first = batches.peekFirst();
        return first != null && first.hasLogAppendTime() ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME;
    }

    /**
     * Returns the first record at or after {@code position} without consuming it, or null.
     *
     * @throws InvalidBatchException if the batch is corrupt; it is not skipped, so later calls throw again
     */
    @Nullable
    BatchRecord peek(long position) throws InvalidBatchException {
        while (peeked == null || peeked.offset() < position) {
            peeked = null;
            RecordBatch first = batches.peekFirst();
            if (first == null) {
                return null;
            }
            if (first.nextOffset() <= position || first.isControl()) {
                dropFirst();
            } else {
                read(first);
            }
        }
        return peeked;
    }

    private void read(RecordBatch batch) throws InvalidBatchException {
        try {
            if (reader == null) {
                reader = open(batch);
            }
            if (reader.hasNext()) {
                peeked = reader.next();
            } else {
                dropFirst();
            }
        } catch (InvalidBatchException e) {
            reader = null;
            throw e;
        }
    }

    private RecordReader open(RecordBatch batch) throws InvalidBatchException {
        if (checkCrcs) {
            batch.verifyChecksum();
        }
        return batch.records(decompressor, RecordBatch.MAX_PAYLOAD_BYTES);
    }

    /** Advances past the peeked record. */
    void consume() {
        peeked = null;
    }

    private void dropFirst() {
        RecordBatch first = batches.removeFirst();
        bufferedBytes -= first.sizeBytes();
        reader = null;
        for (AfterBatch next = tasks.peekFirst(); next != null && next.batch == first; next = tasks.peekFirst()) {
            tasks.removeFirst();
            next.task.run();
        }
    }
}
