package dev.balsa.client.net;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerFactory;
import io.grpc.netty.shaded.io.netty.channel.ManualIoEventLoop;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.FastThreadLocalThread;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Sockets that a client's own thread reads and writes whenever it waits. With the network on another thread, every request and every
 * answer has to wake one more thread, which takes longer than the work on a small one. Nothing is sent or heard while the owner does something
 * else. For the thread from {@link #newOwner} only, except for {@link #wake}.
 */
public final class SocketLoop implements Waiting {
    private static final long CLOSING_NANOS = 1_000_000_000L;
    private static final long CLOSING_STEP_NANOS = 1_000_000L;

    private final ManualIoEventLoop loop;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private volatile boolean isWoken;

    /** Holds file descriptors until its owner has ended. */
    public SocketLoop() {
        IoHandlerFactory sockets = Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        this.loop = new ManualIoEventLoop(null, sockets) {
            // Netty forgets a wake-up that comes before it has begun to wait.
            @Override
            protected boolean canBlock() {
                return !isWoken;
            }
        };
    }

    /** Once: the thread that serves the sockets, not yet started. When its work has ended, it closes them. */
    public Thread newOwner(String name, Runnable work) {
        Runnable workAndClose = () -> {
            try {
                work.run();
            } finally {
                close();
            }
        };
        // Netty keeps buffers for threads of its own kind only.
        Thread owner = new FastThreadLocalThread(workAndClose, name);
        loop.setOwningThread(owner);
        return owner;
    }

    ManagedChannel open(NettyChannelBuilder builder) {
        ManagedChannel channel = builder.eventLoopGroup(loop)
                .channelType(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
                .build();
        channels.removeIf(ManagedChannel::isTerminated);
        channels.add(channel);
        return channel;
    }

    @Override
    public void await(long timeoutNanos) {
        // Both read before they run tasks, so that no timer fires whose answer has come while the owner was busy.
        if (timeoutNanos > 0) {
            loop.run(timeoutNanos);
        } else {
            loop.runNow();
        }
        isWoken = false;
    }

    @Override
    public void wake(Thread owner) {
        isWoken = true;
        loop.wakeup();
    }

    /** Channels first: they end by tasks, which a loop that has ended refuses. */
    private void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        long deadlineNanos = System.nanoTime() + CLOSING_NANOS;
        while (!channels.stream().allMatch(ManagedChannel::isTerminated) && System.nanoTime() - deadlineNanos < 0) {
            await(CLOSING_STEP_NANOS);
        }
        var ended = loop.shutdownGracefully(0, CLOSING_NANOS, TimeUnit.NANOSECONDS);
        while (!ended.isDone()) {
            loop.runNow();
        }
    }
}
