package dev.balsa.log.segment;

import dev.balsa.log.io.FileIo;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.function.IntFunction;

/**
 * A pool of equally sized buffers, which avoids allocation, zeroing and CPU cache misses. Only idle buffers are
 * bounded, so acquiring never waits. Thread-safe.
 */
final class BufferPool {
    private final int bufferBytes;
    private final int maxSpare;
    private final IntFunction<ByteBuffer> allocator;
    private final ArrayDeque<ByteBuffer> spare = new ArrayDeque<>();

    private BufferPool(int bufferBytes, int maxSpare, IntFunction<ByteBuffer> allocator) {
        this.bufferBytes = bufferBytes;
        this.maxSpare = maxSpare;
        this.allocator = allocator;
    }

    /** A pool of block-aligned direct buffers. */
    static BufferPool direct(int bufferBytes, int maxSpare) {
        return new BufferPool(bufferBytes, maxSpare, bytes -> FileIo.aligned(bytes, FileIo.BLOCK_BYTES));
    }

    /** A pool of array-backed buffers. */
    static BufferPool heap(int bufferBytes, int maxSpare) {
        return new BufferPool(bufferBytes, maxSpare, ByteBuffer::allocate);
    }

    /** Returns an empty buffer; pass it to {@link #release} when done. */
    ByteBuffer acquire() {
        synchronized (spare) {
            ByteBuffer buffer = spare.pollLast();
            if (buffer != null) {
                return buffer.clear();
            }
        }
        return allocator.apply(bufferBytes);
    }

    void release(ByteBuffer buffer) {
        synchronized (spare) {
            if (spare.size() < maxSpare) {
                spare.addLast(buffer);
            }
        }
    }
}
