package dev.balsa.client.producer;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.ClientClock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The open batches of one partition. Application threads append to the last; the sender drains the first. */
final class PartitionBuffer {
    private static final int SMALLEST_BATCH_BYTES = 1 << 10;

    private final TopicPartition partition;
    private final BatchSize batchSize;
    private final BatchArrayPool arrays;
    private final CompressionRatioEstimator ratioEstimator = new CompressionRatioEstimator();
    private final Deque<ProducerBatch> open = new ArrayDeque<>();
    private final AtomicBoolean dirty = new AtomicBoolean();
    private long queuedBytes;
    private int lastSizeBytes = SMALLEST_BATCH_BYTES;
    private int lastRecords = 1;
    private long lastBatchAtMs;

    /** Creation time of the oldest drained but unsent batch. Written by the sender, read by the partitioner. */
    private volatile long oldestDrainedMs = Long.MAX_VALUE;

    /** The state of the oldest open batch, which determines when it is drained. */
    record Head(long createdAtMs, boolean full) {}

    /** @param newBatch whether a batch was created, so the sender must be notified */
    record Appended(DeliveryFuture delivery, boolean newBatch) {}

    PartitionBuffer(TopicPartition partition, BatchSize batchSize, BatchArrayPool arrays) {
        this.partition = partition;
        this.batchSize = batchSize;
        this.arrays = arrays;
    }

    /**
     * @param clock read only for a new batch, to keep it off the per-record path
     * @param onNewBatch called before the batch is visible to other threads
     */
    synchronized Appended append(OutgoingRecord record, ClientClock clock, Consumer<BatchOutcome> onNewBatch) {
        int limitBytes = limitBytes();
        ProducerBatch last = open.peekLast();
        if (last != null) {
            int before = last.openSizeBytes();
            DeliveryFuture delivery = last.tryAppend(record, limitBytes);
            if (delivery != null) {
                queuedBytes += last.openSizeBytes() - before;
                return new Appended(delivery, false);
            }
        }
        // Batch sizes within a partition are similar, so 25 % headroom over the last one avoids most resizing.
        int initialBytes = Math.min(limitBytes, Math.max(SMALLEST_BATCH_BYTES, lastSizeBytes + lastSizeBytes / 4));
        long nowMs = clock.nowMs();
        ProducerBatch batch = new ProducerBatch(partition, nowMs, arrays.acquire(initialBytes), lastRecords);
        DeliveryFuture delivery = batch.tryAppend(record, limitBytes);
        if (delivery == null) {
            throw new IllegalStateException("an empty batch must accept any record");
        }
        onNewBatch.accept(batch.outcome());
        open.addLast(batch);
        lastBatchAtMs = nowMs;
        queuedBytes += batch.openSizeBytes();
        return new Appended(delivery, true);
    }

    synchronized @Nullable Head first() {
        ProducerBatch batch = open.peekFirst();
        return batch == null
                ? null
                : new Head(batch.createdAtMs(), open.size() > 1 || batch.openSizeBytes() >= limitBytes());
    }

    /** Removes the first batch, which receives no further appends. */
    synchronized @Nullable ProducerBatch take() {
        ProducerBatch batch = open.pollFirst();
        if (batch != null) {
            lastSizeBytes = batch.openSizeBytes();
            lastRecords = batch.recordCount();
            queuedBytes -= batch.openSizeBytes();
        }
        return batch;
    }

    /** Removes the first batch if it was created before {@code createdBeforeMs}. */
    synchronized @Nullable ProducerBatch takeOlder(long createdBeforeMs) {
        ProducerBatch batch = open.peekFirst();
        return batch == null || batch.createdAtMs() >= createdBeforeMs ? null : take();
    }

    private int limitBytes() {
        return ratioEstimator.uncompressedLimit(batchSize.bytes(), batchSize.maxBytes());
    }

    /** Updates the compression ratio estimate. Sender thread only. */
    void onCompressed(ProducerBatch batch) {
        ratioEstimator.update(batch.uncompressedBytes(), batch.sizeBytes());
    }

    /** Bytes in open batches. */
    synchronized long queuedBytes() {
        return queuedBytes;
    }

    /** Returns the creation time of the latest batch. */
    synchronized long lastBatchAtMs() {
        return lastBatchAtMs;
    }

    void setOldestDrained(long sinceMs) {
        oldestDrainedMs = sinceMs;
    }

    /** Returns the append time of the oldest unsent record, or {@code Long.MAX_VALUE}. */
    long unsentSinceMs() {
        Head first = first();
        return Math.min(oldestDrainedMs, first == null ? Long.MAX_VALUE : first.createdAtMs());
    }

    TopicPartition partition() {
        return partition;
    }

    /** Flags this buffer for the sender. Returns false if it was already flagged. */
    boolean markDirty() {
        return dirty.compareAndSet(false, true);
    }

    /** Must be called before inspecting the buffer, so that no notification is lost. */
    void clearDirty() {
        dirty.set(false);
    }
}
