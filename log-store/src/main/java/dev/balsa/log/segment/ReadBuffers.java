package dev.balsa.log.segment;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Allocates space for the entries of one read, consecutively in pooled buffers. Not thread-safe. */
final class ReadBuffers {
    /** A pooled buffer is used only if at least 1/n of it will be filled, since a slow client may pin it for long. */
    private static final int MIN_FILL_DIVISOR = 4;

    private final FetchBufferPool pool;
    private final List<ByteBuffer> acquired = new ArrayList<>();

    ReadBuffers(FetchBufferPool pool) {
        this.pool = pool;
    }

    /** Returns a buffer of exactly this size. */
    ByteBuffer reserve(int bytes) {
        if (acquired.isEmpty() || acquired.getLast().remaining() < bytes) {
            if (bytes > FetchBufferPool.BUFFER_BYTES || bytes < FetchBufferPool.BUFFER_BYTES / MIN_FILL_DIVISOR) {
                return ByteBuffer.allocate(bytes);
            }
            acquired.add(pool.acquire());
        }
        ByteBuffer pooled = acquired.getLast();
        int from = pooled.position();
        return pooled.position(from + bytes).slice(from, bytes);
    }

    /** Returns the buffers to the pool; the entries must no longer be in use. */
    void release() {
        acquired.forEach(pool::release);
    }
}
