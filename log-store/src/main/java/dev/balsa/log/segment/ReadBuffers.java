package dev.balsa.log.segment;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Allocates space for the entries of one read, consecutively in pooled buffers. Not thread-safe. */
final class ReadBuffers {
    /** A pooled buffer is used only if at least 1/n of it will be filled, since a slow client may pin it for long. */
    private static final int MIN_FILL_DIVISOR = 4;

    private final BufferPool pool;
    private final List<ByteBuffer> acquired = new ArrayList<>();
    private long expectedBytes;

    /** @param expectedBytes estimated total size of the read */
    ReadBuffers(BufferPool pool, long expectedBytes) {
        this.pool = pool;
        this.expectedBytes = expectedBytes;
    }

    /** Returns an array-backed buffer with at least {@code bytes} remaining. */
    ByteBuffer reserve(int bytes) {
        long leftBytes = expectedBytes;
        expectedBytes -= bytes;
        if (!acquired.isEmpty() && acquired.getLast().remaining() >= bytes) {
            return acquired.getLast();
        }
        if (bytes > pool.bufferBytes() || leftBytes < pool.bufferBytes() / MIN_FILL_DIVISOR) {
            return ByteBuffer.allocate(bytes);
        }
        ByteBuffer next = pool.acquire();
        acquired.add(next);
        return next;
    }

    /** Returns the buffers to the pool; the entries must no longer be in use. */
    void release() {
        acquired.forEach(pool::release);
    }
}
