package dev.balsa.broker.peer.transport;

import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.Endpoint;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.NetUtil;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Opens Raft connections over TCP with Netty. Each Raft event loop runs on a Netty thread that also serves its data
 * connections, and a network thread serves the control connections.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Listeners handle the outcomes.
public final class NettyRaftChannels implements RaftChannels {
    private final TransportSettings settings;
    private final EventLoops network;
    private final ChannelSecurity security;
    private final @Nullable EventLoops ownThreads;
    private final List<NettyPeerThread> loopThreads = new ArrayList<>();
    private final NettyPeerThread controlThread;

    /** Name lookups block. A connection starts at most one per handshake timeout while they hang. */
    private final ExecutorService resolver = Executors.newCachedThreadPool(
            Thread.ofPlatform().name("balsa-resolver-", 0).daemon().factory());

    /**
     * A single Raft event loop shares a single network thread: on few cores the two would mostly wake each other and
     * wait for a CPU. Otherwise the loops get threads of their own, which clients cannot delay.
     */
    public NettyRaftChannels(TransportSettings settings, int loops, EventLoops network, ChannelSecurity security) {
        this.settings = settings;
        this.network = network;
        this.security = security;
        this.ownThreads = loops == 1 && network.isOneThread() ? null : EventLoops.withThreads(loops, "balsa-loop-");
        for (EventExecutor loop : (ownThreads == null ? network : ownThreads).group()) {
            loopThreads.add(new NettyPeerThread((EventLoop) loop));
        }
        this.controlThread = new NettyPeerThread(network.group().next());
    }

    /** The threads on which the Raft host must run its event loops, in their order. */
    public List<ScheduledExecutorService> loopExecutors() {
        return loopThreads.stream()
                .<ScheduledExecutorService>map(NettyPeerThread::loop)
                .toList();
    }

    @Override
    public int loops() {
        return loopThreads.size();
    }

    @Override
    public PeerThread thread(int loop) {
        return nettyThread(loop);
    }

    @Override
    public PeerSocket open(Endpoint address, int loop) {
        NettyPeerSocket socket = new NettyPeerSocket(nettyThread(loop));
        boolean isLiteral = NetUtil.isValidIpV4Address(address.host()) || NetUtil.isValidIpV6Address(address.host());
        try {
            (isLiteral ? (Executor) Runnable::run : resolver).execute(() -> resolve(socket, address));
        } catch (RejectedExecutionException closed) {
            socket.failLater(NettyPeerSocket.failure(closed));
        }
        return socket;
    }

    @Override
    public void close() {
        resolver.shutdownNow();
        if (ownThreads != null) {
            ownThreads.close();
        }
    }

    private NettyPeerThread nettyThread(int loop) {
        return loop == CONTROL ? controlThread : loopThreads.get(loop);
    }

    private void resolve(NettyPeerSocket socket, Endpoint address) {
        try {
            List<InetAddress> candidates = List.of(InetAddress.getAllByName(address.host()));
            socket.thread().execute(() -> connect(socket, address, candidates));
        } catch (UnknownHostException e) {
            socket.failLater(Status.UNAVAILABLE.withDescription("cannot resolve the host " + address.host()));
        }
    }

    /** Tries the addresses of a host in turn. */
    private void connect(NettyPeerSocket socket, Endpoint address, List<InetAddress> candidates) {
        if (socket.isClosed()) {
            return;
        }
        ChannelFuture attempt = new Bootstrap()
                .group(socket.thread().loop())
                .channel(network.clientType())
                .disableResolver()
                .option(
                        ChannelOption.CONNECT_TIMEOUT_MILLIS,
                        Math.toIntExact(settings.connectTimeout().toMillis()))
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        NettyPeerSocket.configure(
                                channel,
                                Math.toIntExact(settings.unacknowledgedTimeout().toMillis()));
                    }
                })
                .connect(new InetSocketAddress(candidates.getFirst(), address.port()));
        attempt.addListener(_ -> {
            if (attempt.isSuccess()) {
                secure(socket, attempt.channel(), address);
            } else if (candidates.size() > 1) {
                socket.thread().execute(() -> connect(socket, address, candidates.subList(1, candidates.size())));
            } else {
                socket.failLater(NettyPeerSocket.failure(attempt.cause()));
            }
        });
    }

    private void secure(NettyPeerSocket socket, Channel channel, Endpoint address) {
        SslContext tls = security.tls();
        socket.attach(channel);
        if (tls == null || socket.isClosed()) {
            socket.opened();
            return;
        }
        SSLEngine engine = tls.newEngine(channel.alloc(), address.host(), address.port());
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        SslHandler handler = new SslHandler(engine);
        // The connection's own timeout covers it.
        handler.setHandshakeTimeoutMillis(0);
        handler.handshakeFuture().addListener(result -> {
            if (result.isSuccess()) {
                socket.thread().execute(socket::opened);
            } else if (result.cause() instanceof ClosedChannelException) {
                socket.failLater(PeerSocket.closedByPeer());
            } else {
                socket.failLater(NettyPeerSocket.failure(result.cause()));
            }
        });
        channel.pipeline().addFirst(handler);
    }
}
