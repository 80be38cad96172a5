package dev.balsa.client.consumer;

import java.util.ArrayDeque;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Pools the arrays that fetched batches are read into. New arrays must be zeroed and miss the CPU caches, which costs a
 * sixth of a consumer's time. Releasing an array is optional. Thread-safe.
 */
final class FetchBufferPool {
    /**
     * The smallest size class. Small requests get exact allocations, since many partitions may each buffer a little.
     */
    private static final int SMALLEST_BYTES = 128 << 10;

    private static final int SIZE_CLASSES = 6;
    private static final int MAX_FREE_PER_CLASS = 4;

    /** One free list per power-of-two size class. */
    private final List<ArrayDeque<byte[]>> freeLists = IntStream.range(0, SIZE_CLASSES)
            .mapToObj(size -> new ArrayDeque<byte[]>())
            .toList();

    /** Returns an array of one to two times the requested size, with arbitrary contents. */
    byte[] acquire(int bytes) {
        int size = sizeClass(bytes);
        if (bytes <= SMALLEST_BYTES / 2 || size == SIZE_CLASSES) {
            return new byte[bytes];
        }
        synchronized (freeLists) {
            byte[] array = freeLists.get(size).pollLast();
            if (array != null) {
                return array;
            }
        }
        return new byte[SMALLEST_BYTES << size];
    }

    /** Returns an array to the pool. The caller must no longer use it. */
    void release(byte[] array) {
        int size = sizeClass(array.length);
        if (size == SIZE_CLASSES || array.length != SMALLEST_BYTES << size) {
            return;
        }
        synchronized (freeLists) {
            ArrayDeque<byte[]> freeList = freeLists.get(size);
            if (freeList.size() < MAX_FREE_PER_CLASS) {
                freeList.addLast(array);
            }
        }
    }

    private static int sizeClass(int bytes) {
        int size = 0;
        while (size < SIZE_CLASSES && SMALLEST_BYTES << size < bytes) {
            size++;
        }
        return size;
    }
}
