package dev.balsa.broker.peer.transport;

import dev.balsa.common.net.TcpKeepalive;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.WriteBufferWaterMark;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollChannelOption;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** A TCP connection on a Netty channel. */
@SuppressWarnings("FutureReturnValueIgnored") // A failed channel operation closes the connection.
final class NettyPeerSocket extends PeerSocket {
    /** A lower limit would stall the sender after every part of an entry. */
    private static final WriteBufferWaterMark WRITE_BUFFER = new WriteBufferWaterMark(256 << 10, 512 << 10);

    private volatile NettyPeerThread thread;

    /** Null until an outbound socket has connected. */
    private @Nullable Channel channel;

    NettyPeerSocket(NettyPeerThread thread) {
        this.thread = thread;
    }

    /**
     * Sets the options of either end.
     *
     * @param timeoutMs closes a connection whose data stays unacknowledged, if the system can, as Linux does. That
     *     avoids minutes of retransmission backoff during a network partition
     */
    static void configure(Channel channel, int timeoutMs) {
        var config = channel.config();
        config.setAllocator(PooledByteBufAllocator.DEFAULT).setWriteBufferWaterMark(WRITE_BUFFER);
        config.setOption(ChannelOption.TCP_NODELAY, true);
        config.setOption(ChannelOption.SO_KEEPALIVE, true);
        TcpKeepalive.DEFAULT.applyTo(config::setOption);
        if (Epoll.isAvailable()) {
            config.setOption(EpollChannelOption.TCP_USER_TIMEOUT, timeoutMs);
        }
    }

    /** Takes over a connected channel, as the last handler of its pipeline. */
    void attach(Channel connected) {
        if (isClosed()) {
            connected.close();
            return;
        }
        channel = connected;
        connected.pipeline().addLast(new Events());
    }

    @Override
    protected NettyPeerThread thread() {
        return thread;
    }

    @Override
    protected ByteBufAllocator allocator() {
        return channel().alloc();
    }

    @Override
    protected boolean isWritable() {
        return channel != null && channel.isWritable();
    }

    @Override
    protected void write(ByteBuf bytes) {
        channel().write(bytes, channel().voidPromise());
    }

    @Override
    protected void flush() {
        channel().flush();
    }

    @Override
    protected void setReading(boolean isReading) {
        channel().config().setAutoRead(isReading);
    }

    @Override
    protected void disconnect() {
        if (channel != null) {
            channel.close();
        }
    }

    @Override
    protected void moveTo(PeerThread target, Runnable task) {
        Runnable unlessClosed = () -> {
            if (!isClosed()) {
                task.run();
            }
        };
        if (target.equals(thread)) {
            thread.execute(unlessClosed);
            return;
        }
        channel().deregister().addListener(_ -> {
            // After the events that deregistration has queued on this thread.
            thread.execute(() -> register((NettyPeerThread) target, unlessClosed));
        });
    }

    private void register(NettyPeerThread target, Runnable task) {
        if (isClosed()) {
            return;
        }
        Channel moving = channel();
        try {
            target.loop().execute(() -> {
                thread = target;
                target.loop().register(moving).addListener(result -> {
                    if (result.isSuccess()) {
                        target.execute(task);
                    } else {
                        fail(failure(result.cause()));
                    }
                });
            });
            // Only now, so that the tasks which follow the socket are queued behind its registration.
            thread = target;
        } catch (RejectedExecutionException stopped) {
            fail(failure(stopped));
        }
    }

    static Status failure(Throwable cause) {
        return Status.UNAVAILABLE
                .withDescription(Objects.requireNonNullElse(cause.getMessage(), cause.toString()))
                .withCause(cause);
    }

    /** Fails the socket in a later task, since Netty reports a failed write from within the flush. Thread-safe. */
    void failLater(Status status) {
        NettyPeerThread current = thread;
        current.execute(() -> {
            if (current.equals(thread)) {
                fail(status);
            } else {
                failLater(status);
            }
        });
    }

    private Channel channel() {
        return Objects.requireNonNull(channel);
    }

    private final class Events extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            received((ByteBuf) bytes);
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            if (context.channel().isWritable()) {
                becameWritable();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            failLater(failure(cause));
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            failLater(closedByPeer());
        }
    }
}
