package dev.balsa.client.producer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One partition's unsent batches, in order: those ready to send (requeued or compressed), those being compressed, and
 * those still open in the buffer. Confined to the sender thread.
 */
final class BatchQueue {
    /** With {@code linger.ms=0}, the longest that a partial batch waits for the in-flight one. */
    private static final long IN_FLIGHT_LINGER_MS = 5;

    private final PartitionBuffer buffer;
    private final SenderContext context;
    private final Deque<ProducerBatch> ready = new ArrayDeque<>();
    private final @Nullable CompressionQueue compressing;

    /** @param onCompressed runs on the sender thread after each batch is compressed */
    BatchQueue(PartitionBuffer buffer, SenderContext context, Runnable onCompressed) {
        this.buffer = buffer;
        this.context = context;
        this.compressing = context.compressionPool()
                .map(threads -> new CompressionQueue(threads, onCompressed))
                .orElse(null);
    }

    boolean isEmpty() {
        return ready.isEmpty() && (compressing == null || compressing.isEmpty()) && buffer.first() == null;
    }

    long unsentSinceMs() {
        return buffer.unsentSinceMs();
    }

    /**
     * Marks compressed batches ready and starts compressing due ones ahead of sending.
     *
     * @param idle whether the partition has nothing in flight
     * @return the time the next open batch is due, or {@code Long.MAX_VALUE} if no timer is needed
     */
    long prepare(long nowMs, boolean idle) {
        long dueMs = compressing == null ? Long.MAX_VALUE : compress(compressing, nowMs, idle);
        publishOldestUnsent();
        return dueMs;
    }

    /** Publishes the oldest queued batch's creation time to the partitioner. Call after removing unsent batches. */
    void publishOldestUnsent() {
        long sinceMs = Long.MAX_VALUE;
        for (ProducerBatch batch : ready) {
            sinceMs = Math.min(sinceMs, batch.createdAtMs());
        }
        if (compressing != null) {
            for (ProducerBatch batch : compressing.batches()) {
                // Skip batches that expired during compression.
                sinceMs = batch.isDone() ? sinceMs : Math.min(sinceMs, batch.createdAtMs());
            }
        }
        buffer.setOldestDrained(sinceMs);
    }

    private long compress(CompressionQueue queue, long nowMs, boolean idle) {
        for (ProducerBatch batch = queue.pollCompressed(); batch != null; batch = queue.pollCompressed()) {
            buffer.onCompressed(batch);
            if (!batch.isDone()) {
                ready.addLast(batch);
            }
        }
        while (ready.size() + queue.size() < context.settings().maxInFlight()) {
            boolean isNext = ready.isEmpty() && queue.isEmpty();
            PartitionBuffer.Head open = buffer.first();
            if (open == null || (!isNext && !open.full())) {
                // Compression closes a batch. A partial one keeps growing until those before it have been sent.
                return Long.MAX_VALUE;
            }
            long dueMs = bufferDueMs(nowMs, idle && isNext);
            if (dueMs > nowMs) {
                return dueMs;
            }
            ProducerBatch batch = buffer.take();
            if (batch == null) {
                return Long.MAX_VALUE;
            }
            queue.add(batch);
        }
        return Long.MAX_VALUE;
    }

    /** Returns the time the next batch may be sent, or {@code Long.MAX_VALUE} if no timer is needed. */
    long dueMs(long nowMs, boolean idle) {
        if (!ready.isEmpty()) {
            return nowMs;
        }
        return compressing == null ? bufferDueMs(nowMs, idle) : Long.MAX_VALUE;
    }

    private long bufferDueMs(long nowMs, boolean idle) {
        PartitionBuffer.Head first = buffer.first();
        if (first == null) {
            return Long.MAX_VALUE;
        } else if (first.full() || context.coordination().isCommitting()) {
            return nowMs;
        }
        long lingerMs = context.settings().lingerMs();
        boolean urgent = context.coordination().isUrgent();
        long waitMs = lingerMs > 0 ? lingerMs : IN_FLIGHT_LINGER_MS;
        if (urgent) {
            // Still wait briefly for in-flight batches: their completion frees memory, and this batch grows meanwhile.
            waitMs = Math.min(waitMs, IN_FLIGHT_LINGER_MS);
        }
        if (idle && (urgent || lingerMs == 0)) {
            waitMs = 0;
        }
        return first.createdAtMs() + Math.max(waitMs, context.coordination().minLingerMs());
    }

    /** Whether there is a batch that would not grow by waiting. */
    boolean hasFull() {
        PartitionBuffer.Head open = compressing == null ? buffer.first() : null;
        return !ready.isEmpty() || (open != null && open.full());
    }

    /** Removes the next batch, closed and with its sequence assigned; null if there is none. */
    @Nullable
    ProducerBatch take(BatchSequence sequence) {
        ProducerBatch batch = ready.pollFirst();
        if (batch == null && compressing == null) {
            batch = buffer.take();
        }
        if (batch != null && !batch.isClosed()) {
            batch.close(sequence.next(batch.recordCount()));
        }
        return batch;
    }

    void addFirst(ProducerBatch batch) {
        ready.addFirst(batch);
    }

    void remove(ProducerBatch batch) {
        ready.remove(batch);
    }

    /** Returns a copy of the ready batches, in order. */
    List<ProducerBatch> ready() {
        return List.copyOf(ready);
    }

    /** Returns the ready batches that follow the given one. */
    List<ProducerBatch> after(ProducerBatch batch) {
        List<ProducerBatch> following = new ArrayList<>(ready);
        following.subList(0, following.indexOf(batch) + 1).clear();
        return following;
    }

    /** Returns the batches being compressed that were created by the given time, without removing them. */
    List<ProducerBatch> compressingUpTo(long createdUpToMs) {
        List<ProducerBatch> old = new ArrayList<>();
        if (compressing != null) {
            for (ProducerBatch batch : compressing.batches()) {
                if (batch.createdAtMs() <= createdUpToMs) {
                    old.add(batch);
                }
            }
        }
        return old;
    }

    /** Removes the first open batch if it was created by the given time. */
    @Nullable
    ProducerBatch takeOpen(long createdUpToMs) {
        return createdUpToMs == Long.MAX_VALUE ? buffer.take() : buffer.takeOlder(createdUpToMs + 1);
    }
}
