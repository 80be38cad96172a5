package dev.balsa.broker.grpc.limits;

import dev.balsa.broker.api.memory.ConnectionBudget;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.DuplexChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Enforces {@code max.connections} and adds a {@link ReadThrottle} to each accepted connection. Thread-safe. */
@ChannelHandler.Sharable
@SuppressWarnings("FutureReturnValueIgnored") // A failed channel operation closes the connection.
public final class ConnectionLimiter extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimiter.class);

    private static final int SETTINGS_FRAME = 4;
    private static final int GO_AWAY_FRAME = 7;
    /** Limits concurrent rejections with a GOAWAY; further connections are closed immediately. */
    private static final int MAX_REJECTIONS = 128;

    private static final long GOAWAY_DELAY_MS = 300;
    private static final long GOAWAY_GRACE_MS = 1_000;

    private final ClientConnections connections;
    private final EventLoopGroup loops;
    private final ConnectionBudget.Listener budget;
    private final @Nullable SslContext tls;

    private final AtomicInteger rejecting = new AtomicInteger();
    private final Map<SocketAddress, ClientConnection> byAddress = new ConcurrentHashMap<>();

    /**
     * @param loops the event loops for rejected connections
     * @param tls encrypts the rejections; null for plaintext
     */
    public ConnectionLimiter(
            ClientConnections connections,
            EventLoopGroup loops,
            ConnectionBudget.Listener budget,
            @Nullable SslContext tls) {
        this.tls = tls;
        this.connections = connections;
        this.loops = loops;
        this.budget = budget;
    }

    /** Returns the filter that associates calls with their connection. */
    public ServerTransportFilter filter() {
        return new ServerTransportFilter() {
            @Override
            public Attributes transportReady(Attributes attributes) {
                SocketAddress address = attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
                ClientConnection connection = address == null ? null : byAddress.get(address);
                return connection == null
                        ? attributes
                        : attributes.toBuilder()
                                .set(ClientConnection.ATTRIBUTE, connection)
                                .build();
            }
        };
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        Channel client = (Channel) message;
        if (!(client.remoteAddress() instanceof InetSocketAddress address)) {
            // Already disconnected. Without an address its calls could not be attributed to it.
            client.unsafe().closeForcibly();
            return;
        }
        ReadThrottle throttle = new ReadThrottle(connections, String.valueOf(address));
        ConnectionBudget.Connection place =
                budget.tryAccept(address.getAddress().getHostAddress(), throttle.connection()::evict);
        if (place == null) {
            reject(client);
            return;
        }
        throttle.connection().setPlace(place);
        byAddress.put(address, throttle.connection());
        connections.opened(throttle.connection());
        client.closeFuture().addListener(closed -> {
            place.close();
            byAddress.remove(address, throttle.connection());
            connections.closed(throttle.connection());
        });
        client.pipeline().addLast(connections.progressOf(throttle.connection()), throttle);
        ctx.fireChannelRead(client);
    }

    private void reject(Channel client) {
        int now = rejecting.incrementAndGet();
        if (now > MAX_REJECTIONS) {
            rejecting.decrementAndGet();
            client.unsafe().closeForcibly();
            return;
        }
        if (now == 1) {
            LOG.warn("Rejecting a connection from {}: {}", client.remoteAddress(), budget.describeLimit());
        }
        client.closeFuture().addListener(closed -> rejecting.decrementAndGet());
        if (tls != null) {
            client.pipeline().addLast(new SslHandler(tls.newEngine(client.alloc())));
        }
        client.pipeline().addLast(new Rejection());
        loops.register(client);
    }

    /**
     * Sends GOAWAY and closes. Inbound bytes are drained, since unread data would cause a reset that discards the
     * frame.
     */
    private final class Rejection extends ChannelInboundHandlerAdapter {
        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            ByteBuf settings = ctx.alloc().buffer();
            header(settings, 0, SETTINGS_FRAME);
            ctx.writeAndFlush(settings);
            // Only started calls see the reason, and the delay slows down clients that reconnect immediately.
            ctx.executor().schedule(() -> sendGoAway(ctx), GOAWAY_DELAY_MS, TimeUnit.MILLISECONDS);
            ctx.executor().schedule(() -> ctx.close(), GOAWAY_GRACE_MS, TimeUnit.MILLISECONDS);
        }

        private void sendGoAway(ChannelHandlerContext ctx) {
            byte[] reason = budget.describeLimit().getBytes(StandardCharsets.UTF_8);
            ByteBuf frame = ctx.alloc().buffer();
            header(frame, 2 * Integer.BYTES + reason.length, GO_AWAY_FRAME);
            // The maximum last stream id makes in-flight calls fail instead of being retried transparently.
            frame.writeInt(Integer.MAX_VALUE).writeInt((int) Http2Error.ENHANCE_YOUR_CALM.code());
            frame.writeBytes(reason);
            ctx.writeAndFlush(frame).addListener(written -> ((DuplexChannel) ctx.channel()).shutdownOutput());
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ReferenceCountUtil.release(message);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }

        private static void header(ByteBuf to, int lengthBytes, int type) {
            to.writeMedium(lengthBytes).writeByte(type).writeByte(0).writeInt(0);
        }
    }
}
