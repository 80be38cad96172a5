package dev.balsa.client.producer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Pools the arrays of acknowledged batches. With hundreds of partitions a batch takes half a second or more to fill, so
 * new arrays would cost GC copying as well as zeroing. Thread-safe.
 */
final class BatchArrayPool {
    /** Sizes are rounded up to this multiple to improve reuse. Smaller arrays are not pooled. */
    private static final int STEP_BYTES = 4 << 10;

    private final long maxPooledBytes;
    private final NavigableMap<Integer, Deque<byte[]>> freeLists = new TreeMap<>();
    private long pooledBytes;

    BatchArrayPool(long maxPooledBytes) {
        this.maxPooledBytes = maxPooledBytes;
    }

    /** Returns an array of this size or somewhat larger, with arbitrary contents. */
    byte[] acquire(int bytes) {
        if (bytes < STEP_BYTES) {
            return new byte[bytes];
        }
        int roundBytes = (bytes + STEP_BYTES - 1) / STEP_BYTES * STEP_BYTES;
        byte[] pooled = pollPooled(roundBytes, roundBytes + roundBytes / 2);
        return pooled != null ? pooled : new byte[roundBytes];
    }

    private synchronized byte @Nullable [] pollPooled(int minBytes, int maxBytes) {
        Map.Entry<Integer, Deque<byte[]>> fitting = freeLists.ceilingEntry(minBytes);
        if (fitting == null || fitting.getKey() > maxBytes) {
            return null;
        }
        byte[] array = fitting.getValue().removeLast();
        if (fitting.getValue().isEmpty()) {
            freeLists.remove(array.length);
        }
        pooledBytes -= array.length;
        return array;
    }

    /** Returns an array to the pool. It must have no remaining readers. */
    synchronized void release(byte[] array) {
        if (array.length < STEP_BYTES || array.length > maxPooledBytes) {
            return;
        }
        if (pooledBytes + array.length > maxPooledBytes) {
            // The pool is full, so the size or number of batches has changed: start over.
            freeLists.clear();
            pooledBytes = 0;
        }
        freeLists.computeIfAbsent(array.length, size -> new ArrayDeque<>()).addLast(array);
        pooledBytes += array.length;
    }
}
