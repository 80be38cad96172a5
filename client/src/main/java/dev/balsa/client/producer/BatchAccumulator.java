package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.ClientClock;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Accumulates records into per-partition batches, notifies the sender of new ones and tracks the incomplete ones. */
final class BatchAccumulator {
    private final BatchSize batchSize;
    private final BatchArrayPool arrays;
    private final ClientClock clock;
    private final Runnable wakeSender;
    private final ConcurrentMap<String, TopicBuffers> topics = new ConcurrentHashMap<>();
    private final Queue<PartitionBuffer> dirty = new ConcurrentLinkedQueue<>();
    private final Set<BatchOutcome> unfinished = ConcurrentHashMap.newKeySet();
    private final AtomicInteger flushing = new AtomicInteger();
    private final MemoryBudget budget;
    private final ProducerMetrics metrics;
    private volatile @Nullable BalsaException closeCause;
    private volatile @Nullable Thread senderThread;

    BatchAccumulator(
            BatchSize batchSize, ClientClock clock, MemoryBudget budget, ProducerMetrics metrics, Runnable wakeSender) {
        this.batchSize = batchSize;
        this.arrays = new BatchArrayPool(budget.totalBytes() / 4);
        this.clock = clock;
        this.budget = budget;
        this.metrics = metrics;
        this.wakeSender = wakeSender;
    }

    /** Names the thread that completes batches. */
    void completedBy(Thread thread) {
        senderThread = thread;
    }

    private void track(BatchOutcome outcome) {
        outcome.completedBy(senderThread);
        unfinished.add(outcome);
    }

    DeliveryFuture append(String topic, int partition, OutgoingRecord record) {
        PartitionBuffer buffer = buffers(topic).get(partition);
        PartitionBuffer.Appended appended = buffer.append(record, clock, this::track);
        if (appended.newBatch()) {
            if (buffer.markDirty()) {
                dirty.add(buffer);
            }
            wakeSender.run();
        }
        if (closeCause != null) {
            // The sender may already have drained this buffer for the last time.
            failAll(buffer, closeCause);
        }
        return appended.delivery();
    }

    /** Fails all undrained batches and all later appends. Called when the sender stops. */
    void close(BalsaException failure) {
        closeCause = failure;
        buffers().forEach(buffer -> failAll(buffer, failure));
    }

    private void failAll(PartitionBuffer buffer, BalsaException failure) {
        for (ProducerBatch batch = buffer.take(); batch != null; batch = buffer.take()) {
            metrics.recordErrors(batch.recordCount());
            batch.fail(failure, budget);
            onComplete(batch);
        }
    }

    /** Returns the next buffer with a new batch, or null. Sender thread only. */
    @Nullable
    PartitionBuffer pollDirty() {
        PartitionBuffer buffer = dirty.poll();
        if (buffer != null) {
            buffer.clearDirty();
        }
        return buffer;
    }

    List<PartitionBuffer> buffers() {
        return topics.values().stream()
                .flatMap(buffers -> buffers.all().stream())
                .toList();
    }

    private TopicBuffers buffers(String topic) {
        TopicBuffers known = topics.get(topic);
        // Try get() first: computeIfAbsent may lock even if the key is present.
        return known != null ? known : topics.computeIfAbsent(topic, key -> new TopicBuffers(key, batchSize, arrays));
    }

    private @Nullable PartitionBuffer find(TopicPartition partition) {
        TopicBuffers buffers = topics.get(partition.topic());
        return buffers == null ? null : buffers.find(partition.partition());
    }

    /** Returns the append time of the oldest unsent record, or {@code Long.MAX_VALUE}. */
    long unsentSinceMs(TopicPartition partition) {
        PartitionBuffer buffer = find(partition);
        return buffer == null ? Long.MAX_VALUE : buffer.unsentSinceMs();
    }

    long queuedBytes(TopicPartition partition) {
        PartitionBuffer buffer = find(partition);
        return buffer == null ? 0 : buffer.queuedBytes();
    }

    /** Stops tracking a batch and recycles its array. */
    void onComplete(ProducerBatch batch) {
        // Release only once: on a repeated call another batch may own the array.
        byte[] array = unfinished.remove(batch.outcome()) ? batch.reusableArray() : null;
        if (array != null) {
            arrays.release(array);
        }
    }

    /** Replaces a batch by its two halves. Sender thread only. */
    void onSplit(BatchOutcome whole, List<ProducerBatch> parts) {
        parts.forEach(part -> track(part.outcome()));
        unfinished.remove(whole);
    }

    /** Returns a snapshot of the incomplete batches. */
    List<BatchOutcome> unfinished() {
        return List.copyOf(unfinished);
    }

    /** Returns whether every batch is complete. */
    boolean isEmpty() {
        return unfinished.isEmpty();
    }

    void beginFlush() {
        flushing.incrementAndGet();
    }

    void endFlush() {
        flushing.decrementAndGet();
    }

    boolean isFlushing() {
        return flushing.get() > 0;
    }
}
