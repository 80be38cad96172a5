package dev.balsa.log.segment;

import dev.balsa.log.entry.EntryFrame;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Buffers for fetch responses. They are direct, so that only the kernel copies between a segment and a socket. Beyond a
 * fixed number they are on the heap, so that slow clients cannot exhaust direct memory. Thread-safe.
 */
final class FetchBufferPool {
    /** The consumer's default fetch size per partition, and the header that follows. */
    static final int BUFFER_BYTES = (1 << 20) + EntryFrame.HEADER_BYTES;

    private final int maxDirect;
    private final BufferPool heap;
    private final ArrayDeque<ByteBuffer> spare = new ArrayDeque<>();
    /** Weak, so that a buffer that is never released is replaced once it has been garbage collected. */
    private final List<WeakReference<ByteBuffer>> allocated = new ArrayList<>();

    FetchBufferPool(int directBytes) {
        maxDirect = Math.ceilDiv(directBytes, BUFFER_BYTES);
        heap = BufferPool.heap(BUFFER_BYTES, maxDirect / 2);
    }

    ByteBuffer acquire() {
        ByteBuffer direct = acquireDirect();
        return direct != null ? direct : heap.acquire();
    }

    private synchronized @Nullable ByteBuffer acquireDirect() {
        if (!spare.isEmpty()) {
            return spare.removeLast().clear();
        }
        allocated.removeIf(buffer -> buffer.refersTo(null));
        if (allocated.size() == maxDirect) {
            return null;
        }
        ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
        allocated.add(new WeakReference<>(buffer));
        return buffer;
    }

    synchronized void release(ByteBuffer buffer) {
        if (buffer.isDirect()) {
            spare.addLast(buffer);
        } else {
            heap.release(buffer);
        }
    }
}
