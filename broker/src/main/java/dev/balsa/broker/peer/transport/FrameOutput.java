package dev.balsa.broker.peer.transport;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Collects small frames in few buffers, between the shared payloads that go to the same socket. */
final class FrameOutput implements AutoCloseable {
    private static final int MAX_BUFFER_BYTES = 64 << 10;

    private final PeerSocket socket;
    private final int bufferBytes;
    private @Nullable ByteBuf buffer;
    private long writtenBytes;

    /** @param expectedBytes an estimate of all that will be reserved */
    FrameOutput(PeerSocket socket, long expectedBytes) {
        this.socket = socket;
        this.bufferBytes = (int) Math.min(expectedBytes, MAX_BUFFER_BYTES);
    }

    /** Returns a buffer that has room for this many bytes. */
    ByteBuf reserve(int bytes) {
        ByteBuf current = buffer;
        if (current == null || current.writableBytes() < bytes) {
            close();
            int capacity = Math.max(bytes, bufferBytes);
            current = socket.allocator().ioBuffer(capacity, capacity);
            buffer = current;
        }
        return current;
    }

    void writePayload(ByteBuf payload) {
        ByteBuf current = buffer;
        if (current != null && current.isReadable()) {
            write(current.readRetainedSlice(current.readableBytes()));
        }
        write(payload);
    }

    long writtenBytes() {
        return writtenBytes;
    }

    /** Passes the last buffer to the socket. */
    @Override
    public void close() {
        ByteBuf current = buffer;
        buffer = null;
        if (current != null && current.isReadable()) {
            write(current);
        } else if (current != null) {
            current.release();
        }
    }

    private void write(ByteBuf bytes) {
        writtenBytes += bytes.readableBytes();
        socket.write(bytes);
    }
}
