package dev.balsa.broker.peer.transport;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;

/**
 * The Netty event loops shared by a broker's listeners and outbound channels. Netty's default would keep two threads
 * per core for each use.
 *
 * @param group closed only by {@link #close}
 * @param clientType the channel class for outbound connections
 * @param serverType the channel class for listeners
 */
public record EventLoops(
        EventLoopGroup group, Class<? extends Channel> clientType, Class<? extends ServerChannel> serverType)
        implements AutoCloseable {
    private static final int MAX_THREADS = 8;
    private static final long QUIET_MS = 0;
    private static final long STOP_MS = 2_000;

    /** Uses one thread per two cores, at most 8. */
    public static EventLoops forCores(int cores) {
        return withThreads(Math.clamp(cores / 2, 1, MAX_THREADS));
    }

    public static EventLoops withThreads(int threads) {
        return withThreads(threads, "balsa-net-");
    }

    static EventLoops withThreads(int threads, String namePrefix) {
        var names = Thread.ofPlatform().name(namePrefix, 0).daemon().factory();
        if (Epoll.isAvailable()) {
            return new EventLoops(
                    new MultiThreadIoEventLoopGroup(threads, names, EpollIoHandler.newFactory()),
                    EpollSocketChannel.class,
                    EpollServerSocketChannel.class);
        }
        return new EventLoops(
                new MultiThreadIoEventLoopGroup(threads, names, NioIoHandler.newFactory()),
                NioSocketChannel.class,
                NioServerSocketChannel.class);
    }

    boolean isOneThread() {
        return StreamSupport.stream(group.spliterator(), false).count() == 1;
    }

    /**
     * Waits until the addresses of the listeners that were closed are free. The JDK's selector releases a socket only
     * in its next poll, after Netty has reported it closed. Call from another thread.
     */
    public void awaitClosedListeners() {
        if (serverType == NioServerSocketChannel.class) {
            // A scheduled task runs after that poll.
            group.forEach(
                    loop -> loop.schedule(() -> {}, 1, TimeUnit.MILLISECONDS).awaitUninterruptibly(STOP_MS));
        }
    }

    /** Call after closing all channels and servers. Waits up to 2 s for the threads to stop. */
    @Override
    public void close() {
        group.shutdownGracefully(QUIET_MS, STOP_MS, TimeUnit.MILLISECONDS).awaitUninterruptibly(STOP_MS);
    }
}
