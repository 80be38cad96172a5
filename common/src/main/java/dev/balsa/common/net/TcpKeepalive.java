package dev.balsa.common.net;

import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioChannelOption;
import java.io.IOException;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.nio.channels.NetworkChannel;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import jdk.net.ExtendedSocketOptions;

/**
 * The kernel's probes of a silent connection. They keep the connection in the tables of firewalls, and close it if the
 * other machine is gone. Unlike HTTP/2 pings, they never wait behind data.
 *
 * @param idleSeconds the silence before the first probe, 1 to 32,767
 * @param intervalSeconds the time between probes without a response, 1 to 32,767
 * @param probes how many of those close the connection, 1 to 127
 */
public record TcpKeepalive(int idleSeconds, int intervalSeconds, int probes) {
    public static final TcpKeepalive DEFAULT = new TcpKeepalive(10, 5, 4);

    /** For HTTP/2 pings on a connection that the kernel watches. On a slow link they wait for megabytes of data. */
    public static final Duration PING_TIMEOUT = Duration.ofMinutes(10);

    /** The time without any response after which a connection counts as dead. */
    public int timeoutMs() {
        return (int) Math.min(Integer.MAX_VALUE, 1_000 * (idleSeconds + (long) intervalSeconds * probes));
    }

    /** Passes the times as options of Netty's sockets. The caller enables {@code SO_KEEPALIVE}, as gRPC does. */
    public void applyTo(BiConsumer<ChannelOption<Integer>, Integer> socket) {
        if (Epoll.isAvailable()) {
            socket.accept(EpollChannelOption.TCP_KEEPIDLE, idleSeconds);
            socket.accept(EpollChannelOption.TCP_KEEPINTVL, intervalSeconds);
            socket.accept(EpollChannelOption.TCP_KEEPCNT, probes);
        } else {
            jdkOptions().forEach((option, value) -> socket.accept(NioChannelOption.of(option), value));
        }
    }

    /** Enables the probes, with the system's times if it lets no socket choose its own. */
    public void enable(NetworkChannel socket) throws IOException {
        socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
        for (var option : jdkOptions().entrySet()) {
            if (socket.supportedOptions().contains(option.getKey())) {
                socket.setOption(option.getKey(), option.getValue());
            }
        }
    }

    /** Leaves dead connections to the kernel. On Linux that includes those with unacknowledged data. */
    public NettyServerBuilder watch(NettyServerBuilder listener) {
        applyTo(listener::withChildOption);
        if (Epoll.isAvailable()) {
            listener.withChildOption(EpollChannelOption.TCP_USER_TIMEOUT, timeoutMs());
        }
        return listener.keepAliveTimeout(PING_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Applies a channel's timeout to unacknowledged data and not to its pings, if the system can, as Linux does. */
    public static NettyChannelBuilder watch(NettyChannelBuilder channel, Duration timeout) {
        return Epoll.isAvailable()
                ? channel.keepAliveTimeout(PING_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                        .withOption(EpollChannelOption.TCP_USER_TIMEOUT, Math.toIntExact(timeout.toMillis()))
                : channel.keepAliveTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    private Map<SocketOption<Integer>, Integer> jdkOptions() {
        return Map.of(
                ExtendedSocketOptions.TCP_KEEPIDLE, idleSeconds,
                ExtendedSocketOptions.TCP_KEEPINTERVAL, intervalSeconds,
                ExtendedSocketOptions.TCP_KEEPCOUNT, probes);
    }
}
