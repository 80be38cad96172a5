package dev.balsa.kafka.network;

import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.api.memory.SocketMemory;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.broker.security.ListenerTls;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.kafka.protocol.ApiTable;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts Kafka connections. Thread-safe. */
public final class KafkaServer implements ListenerExtension.Bound {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaServer.class);
    /** Absent on a channel without a socket. */
    static final AttributeKey<ConnectionBudget.Connection> PLACE = AttributeKey.valueOf("balsa-place");

    private static final int MIN_READ_BYTES = 512;
    /** Holds the first message of a TLS handshake, which reveals a client of another protocol. */
    private static final int FIRST_READ_BYTES = 2 << 10;

    private static final int MAX_READ_BYTES = 256 << 10;
    private static final long MAX_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long PRELOAD_DELAY_SECONDS = 5;
    private static final long CLOSE_TIMEOUT_MS = 2_000;

    private final ListenerDependencies dependencies;
    private final Supplier<ApiTable> loader;
    private final CompletableFuture<ApiTable> apis = new CompletableFuture<>();
    private final AtomicBoolean loading = new AtomicBoolean();
    private final Set<Channel> channels = ConcurrentHashMap.newKeySet();
    private final Channel server;
    private final List<Future<?>> timers;
    private volatile boolean closed;

    /**
     * @param loader is called in the background, since loading the codec would delay the broker's start or an event
     *     loop
     */
    public KafkaServer(
            InetSocketAddress address, EventLoops loops, ListenerDependencies dependencies, Supplier<ApiTable> loader)
            throws IOException {
        this.dependencies = dependencies;
        this.loader = loader;
        var bootstrap = new ServerBootstrap();
        dependencies.config().keepalive().applyTo(bootstrap::childOption);
        long checkNanos =
                Math.min(MAX_CHECK_INTERVAL_NANOS, dependencies.config().maxIdleNanos() / 4);
        ChannelFuture bound = bootstrap
                .group(loops.group())
                .channel(loops.serverType())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .handler(new Admission())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accept(channel);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(bound.cause().getMessage(), bound.cause());
        }
        server = bound.channel();
        timers = List.of(
                server.eventLoop().schedule(this::load, PRELOAD_DELAY_SECONDS, TimeUnit.SECONDS),
                server.eventLoop()
                        .scheduleWithFixedDelay(this::checkTimeouts, checkNanos, checkNanos, TimeUnit.NANOSECONDS));
    }

    /** Closes a connection over the limit before the next one is accepted, so that a burst takes no descriptors. */
    private final class Admission extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object accepted) {
            Channel channel = (Channel) accepted;
            ConnectionBudget.Connection place = channel.remoteAddress() instanceof InetSocketAddress address
                    ? dependencies
                            .connections()
                            .tryAccept(address.getAddress().getHostAddress(), reason -> evict(channel, reason))
                    : null;
            if (place != null) {
                channel.attr(PLACE).set(place);
                var _ = channel.closeFuture().addListener(_ -> place.close());
                context.fireChannelRead(channel);
            } else {
                channel.unsafe().closeForcibly();
            }
        }
    }

    private void evict(Channel channel, String reason) {
        LOG.debug("Closing the Kafka connection from {}: {}", channel.remoteAddress(), reason);
        // The acceptor's thread hands the channel to its own event loop before it runs this task.
        server.eventLoop().execute(() -> {
            var _ = channel.close();
        });
    }

    private void load() {
        if (loading.compareAndSet(false, true)) {
            var _ = apis.completeAsync(
                    loader,
                    task -> Thread.ofPlatform()
                            .name("balsa-kafka-load")
                            .daemon()
                            .start(task));
        }
    }

    private void accept(Channel channel) {
        channels.add(channel);
        var _ = channel.closeFuture().addListener(_ -> channels.remove(channel));
        if (closed || !isAdvertised(dependencies)) {
            var _ = channel.close();
            return;
        }
        load();
        var _ = apis.whenCompleteAsync(
                (table, thrown) -> {
                    if (table == null) {
                        LOG.error("Cannot load the Kafka protocol classes", thrown);
                        var _ = channel.close();
                    } else if (channel.isOpen()) {
                        serve(channel, table);
                    }
                },
                channel.eventLoop());
    }

    private void serve(Channel channel, ApiTable table) {
        ListenerTls tls = dependencies.security().tls();
        WrongPortLog wrongPorts = dependencies.security().wrongPorts();
        if (tls != null) {
            channel.pipeline().addLast(wrongPorts.handler(WrongPortLog.Listener.KAFKA, true));
            channel.pipeline().addLast(tls.kafkaListenerContext().newHandler(PooledByteBufAllocator.DEFAULT));
        }
        channel.pipeline().addLast(wrongPorts.handler(WrongPortLog.Listener.KAFKA, false));
        channel.pipeline().addLast(new Connection(channel, channel.eventLoop(), dependencies, table));
        int bufferBytes = dependencies.connections().sockets().bufferBytes();
        if (bufferBytes > 0) {
            channel.config().setOption(ChannelOption.SO_RCVBUF, bufferBytes);
            channel.config().setOption(ChannelOption.SO_SNDBUF, bufferBytes);
        }
        channel.config()
                .setAllocator(PooledByteBufAllocator.DEFAULT)
                .setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(
                        MIN_READ_BYTES,
                        FIRST_READ_BYTES,
                        bufferBytes > 0 ? SocketMemory.SMALL_READ_BYTES : MAX_READ_BYTES))
                .setAutoRead(true);
    }

    /** Implements {@code KafkaListener.embedded}. */
    public static void serveEmbedded(
            Channel channel, ScheduledExecutorService loop, ListenerDependencies dependencies, ApiTable table) {
        if (isAdvertised(dependencies)) {
            channel.pipeline().addLast(new Connection(channel, loop, dependencies, table));
        } else {
            var _ = channel.close();
        }
    }

    /** A broker that does not know its own registration would report an empty cluster. Clients try another broker. */
    private static boolean isAdvertised(ListenerDependencies dependencies) {
        MetadataApi metadata = dependencies.api().metadata();
        BrokerRegistration self = metadata.broker(dependencies.api().identity().brokerId());
        return self != null
                && !self.endpoint(ListenerProtocol.KAFKA, dependencies.config().name())
                        .isEmpty();
    }

    private void checkTimeouts() {
        for (Channel channel : channels) {
            Connection connection = channel.pipeline().get(Connection.class);
            if (connection != null) {
                channel.eventLoop().execute(connection::checkTimeouts);
            }
        }
    }

    @Override
    public int port() {
        return ((InetSocketAddress) server.localAddress()).getPort();
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        timers.forEach(timer -> timer.cancel(false));
        server.close().awaitUninterruptibly(CLOSE_TIMEOUT_MS);
        channels.stream()
                .map(Channel::close)
                .toList()
                .forEach(closing -> closing.awaitUninterruptibly(CLOSE_TIMEOUT_MS));
    }
}
