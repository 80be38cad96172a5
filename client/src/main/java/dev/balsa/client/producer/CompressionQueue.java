package dev.balsa.client.producer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Keeps one partition's batches in order while they are compressed in parallel. Confined to the sender thread. */
final class CompressionQueue {
    private final CompressionPool threads;
    private final Runnable onCompressed;
    private final Deque<ProducerBatch> queue = new ArrayDeque<>();
    private final Set<ProducerBatch> compressed = new HashSet<>();

    /** @param onCompressed runs on the sender thread after each batch is compressed */
    CompressionQueue(CompressionPool threads, Runnable onCompressed) {
        this.threads = threads;
        this.onCompressed = onCompressed;
    }

    void add(ProducerBatch batch) {
        queue.addLast(batch);
        threads.compress(batch, () -> {
            compressed.add(batch);
            onCompressed.run();
        });
    }

    /** Removes the first batch if its compression has finished; otherwise returns null. */
    @Nullable
    ProducerBatch pollCompressed() {
        ProducerBatch first = queue.peekFirst();
        if (first == null || !compressed.remove(first)) {
            return null;
        }
        queue.removeFirst();
        return first;
    }

    /** Returns the queued batches, for expiry. Expired ones must still be polled. */
    Iterable<ProducerBatch> batches() {
        return queue;
    }

    int size() {
        return queue.size();
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }
}
