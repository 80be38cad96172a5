package dev.balsa.broker.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.netty.shaded.io.netty.buffer.AbstractByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A socket that collects what is written to it, and remembers its buffers to detect leaks. */
final class MemorySocket extends PeerSocket {
    final ByteArrayOutputStream written = new ByteArrayOutputStream();
    final List<ByteBuf> allocated = new ArrayList<>();

    /** The socket is writable until it has received this many bytes. */
    long limitBytes = Long.MAX_VALUE;

    private final ByteBufAllocator allocator = new AbstractByteBufAllocator() {
        @Override
        protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
            allocated.add(Unpooled.buffer(initialCapacity, maxCapacity));
            return allocated.getLast();
        }

        @Override
        protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
            return newHeapBuffer(initialCapacity, maxCapacity);
        }

        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    };

    /** Returns the frames of these messages, as the peer with this incarnation receives them. */
    static byte[] encode(UUID peer, List<GroupMessage> messages) {
        var capacity = new QueueCapacity(Long.MAX_VALUE, new QueuedLargeEntries());
        var queue = new FrameQueue(
                new LeadershipTable(1, 1), 1, peer, capacity, new SharedPayloads(new TransportCounters()));
        var socket = new MemorySocket();
        queue.add(messages);
        queue.writeTo(socket);
        assertEquals(0, socket.liveBytes());
        return socket.written.toByteArray();
    }

    static byte[] encode(Frame frame) {
        ByteBuf out = Unpooled.buffer();
        FrameCodec.write(out, frame);
        return ByteBufUtil.getBytes(out);
    }

    /** The size of the buffers that have not been released. */
    long liveBytes() {
        return allocated.stream()
                .filter(buffer -> buffer.refCnt() > 0)
                .mapToLong(ByteBuf::capacity)
                .sum();
    }

    @Override
    protected ByteBufAllocator allocator() {
        return allocator;
    }

    @Override
    protected boolean isWritable() {
        return written.size() < limitBytes;
    }

    @Override
    protected void write(ByteBuf bytes) {
        written.writeBytes(ByteBufUtil.getBytes(bytes));
        bytes.release();
    }

    @Override
    protected void flush() {}

    @Override
    protected PeerThread thread() {
        throw new UnsupportedOperationException();
    }

    @Override
    protected void moveTo(PeerThread thread, Runnable task) {
        throw new UnsupportedOperationException();
    }

    @Override
    protected void setReading(boolean isReading) {}

    @Override
    protected void disconnect() {}
}
