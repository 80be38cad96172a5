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
 * A Netty event loop that the client's own thread runs while it waits. This saves a thread handoff per request and
 * response, which costs more than processing a small one. No I/O happens while the owner is busy. Confined to the
 * thread from {@link #newOwner}, except for {@link #wake}.
 */
public final class SocketLoop implements WaitStrategy {
    private static final long CLOSING_NANOS = 1_000_000_000L;
    private static final long CLOSING_STEP_NANOS = 1_000_000L;

    private final ManualIoEventLoop loop;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private volatile boolean isWoken;

    /** Holds file descriptors until the owner thread exits. */
    public SocketLoop() {
        IoHandlerFactory sockets = Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        this.loop = new ManualIoEventLoop(null, sockets) {
            // Netty loses a wakeup that arrives before it blocks.
            @Override
            protected boolean canBlock() {
                return !isWoken;
            }
        };
    }

    /** Creates the unstarted owner thread, which closes the sockets on exit. Call only once. */
    public Thread newOwner(String name, Runnable work) {
        Runnable workAndClose = () -> {
            try {
                work.run();
            } finally {
                close();
            }
        };
        // Netty caches buffers only on FastThreadLocalThreads.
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
        // Both calls do I/O before tasks, so a deadline cannot fire for a response that has already arrived.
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

    /** Closes the channels first: their shutdown needs tasks, which a terminated loop rejects. */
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
