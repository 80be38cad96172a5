package dev.balsa.common.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.RecvByteBufAllocator;

/**
 * An adaptive {@link ChannelOption#RECVBUF_ALLOCATOR} that aligns socket reads with HTTP/2 frames: after a read ends
 * within a frame, the next reads only the rest of that frame. Netty copies every read that follows a partial frame,
 * which would otherwise be nearly all data.
 *
 * <p>For plaintext connections only, since TLS hides the frame boundaries.
 */
public final class FrameAlignedAllocator extends DefaultMaxMessagesRecvByteBufAllocator {
    /** Size of a full gRPC data frame, including its header. */
    private static final int FRAME_BYTES = (16 << 10) + 9;

    private static final int MIN_READ_BYTES = 512;
    private static final int FIRST_READ_BYTES = 2 << 10;

    /** Reads grow by this factor after a full read, and shrink by it after two consecutive reads at most half full. */
    private static final int GROWTH_FACTOR = 4;

    private final int maxBytes;
    private final boolean fromClients;
    private volatile boolean isAligning = true;

    private FrameAlignedAllocator(boolean fromClients, int maxFrames) {
        this.fromClients = fromClients;
        this.maxBytes = maxFrames * FRAME_BYTES;
    }

    /**
     * Creates an allocator for servers.
     *
     * @param maxFrames maximum frames per read. A read's buffer is retained until the messages that start in it are
     *     complete
     */
    public static FrameAlignedAllocator fromClients(int maxFrames) {
        return new FrameAlignedAllocator(true, maxFrames);
    }

    /** Creates an allocator for clients; see {@link #fromClients(int)}. */
    public static FrameAlignedAllocator fromServers(int maxFrames) {
        return new FrameAlignedAllocator(false, maxFrames);
    }

    /** Creates an allocator with the same read sizes but no alignment, for either side of a TLS connection. */
    public static RecvByteBufAllocator forTls(int maxFrames) {
        return new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, FIRST_READ_BYTES, maxFrames * FRAME_BYTES);
    }

    /** Keeps only the adaptive sizes, if this allocator has a single connection that turns out to be no HTTP/2. */
    public void stopAligning() {
        isAligning = false;
    }

    @Override
    public RecvByteBufAllocator.ExtendedHandle newHandle() {
        return new ConnectionHandle();
    }

    private final class ConnectionHandle extends MaxMessageHandle {
        private final FrameBoundaries frames = new FrameBoundaries(fromClients);
        private int adaptiveBytes = FIRST_READ_BYTES;
        private boolean wasShort;
        private int nextBytes = FIRST_READ_BYTES;
        private ByteBuf buffer = Unpooled.EMPTY_BUFFER;

        @Override
        public int guess() {
            return nextBytes;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            buffer = allocator.ioBuffer(nextBytes);
            return buffer;
        }

        @Override
        public void lastBytesRead(int bytes) {
            super.lastBytesRead(bytes);
            if (bytes <= 0) {
                return;
            }
            if (nextBytes == adaptiveBytes) {
                adapt(bytes);
            }
            int missing = 0;
            if (isAligning) {
                frames.advance(buffer, buffer.writerIndex() - bytes, buffer.writerIndex());
                missing = frames.missingBytes();
            }
            buffer = Unpooled.EMPTY_BUFFER;
            nextBytes = missing > 0 && missing < adaptiveBytes ? missing : adaptiveBytes;
        }

        private void adapt(int bytes) {
            boolean isShort = bytes <= adaptiveBytes / 2;
            if (bytes == attemptedBytesRead()) {
                adaptiveBytes = Math.min(maxBytes, adaptiveBytes * GROWTH_FACTOR);
            } else if (isShort && wasShort) {
                adaptiveBytes = Math.max(MIN_READ_BYTES, adaptiveBytes / GROWTH_FACTOR);
            }
            wasShort = isShort && !wasShort;
        }
    }
}
