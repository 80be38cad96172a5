package dev.balsa.broker.grpc.limits;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2LocalFlowController;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sits between a client's socket and the HTTP/2 handler. It measures the connection's inbound bytes after reads,
 * and can pause reading or close the connection. Methods run on the event loop unless noted.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed channel operation closes the connection.
final class ReadThrottle extends ChannelDuplexHandler {
    private static final Logger LOG = LoggerFactory.getLogger(ReadThrottle.class);

    /** Time for the client to read the GOAWAY frame. */
    private static final long GOAWAY_GRACE_MS = 500;

    /** Measuring visits every stream, so an idle connection is measured only after this many bytes per stream. */
    private static final long UNCOUNTED_BYTES_PER_STREAM = 64;

    private final ClientConnections connections;
    private final InboundMemory inbound;
    private final ClientConnection connection;
    private volatile @Nullable ChannelHandlerContext context;
    /** A connection can be displaced before its event loop has registered it. */
    private volatile @Nullable String evictionReason;

    private String chargedHolder = "";
    private @Nullable Http2ConnectionHandler http2;
    private long heldBytes;
    private long uncountedBytes;
    private boolean evicting;
    private volatile boolean isPaused;

    ReadThrottle(ClientConnections connections, String address) {
        this.connections = connections;
        this.inbound = connections.inbound();
        this.connection = new ClientConnection(address, connections.nowNanos(), this::scheduleEviction);
    }

    ClientConnection connection() {
        return connection;
    }

    /** Thread-safe. */
    boolean isPaused() {
        return isPaused;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
        if (evictionReason != null) {
            added.executor().execute(added::close);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        uncountedBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        ctx.fireChannelRead(message instanceof ByteBuf bytes ? compact(ctx, bytes) : message);
        if (heldBytes > 0 || uncountedBytes >= UNCOUNTED_BYTES_PER_STREAM * openStreams(ctx)) {
            updateUsage(ctx);
        }
    }

    private int openStreams(ChannelHandlerContext ctx) {
        Http2ConnectionHandler handler = http2(ctx);
        return handler == null ? 0 : handler.connection().numActiveStreams();
    }

    /** Copies a mostly empty buffer under memory pressure, since a partial message retains its whole capacity. */
    private ByteBuf compact(ChannelHandlerContext ctx, ByteBuf bytes) {
        int sizeBytes = bytes.readableBytes();
        if (sizeBytes == 0 || 2 * sizeBytes > bytes.capacity() || !inbound.isFilling()) {
            return bytes;
        }
        ByteBuf compact = ctx.alloc().directBuffer(sizeBytes).writeBytes(bytes);
        bytes.release();
        return compact;
    }

    /** Suppresses the reads that the HTTP/2 decoder requests by itself when auto-read is off. */
    @Override
    public void read(ChannelHandlerContext ctx) {
        if (!isPaused) {
            ctx.read();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        ctx.fireChannelInactive();
        changed(0);
    }

    /** Stops reading until {@link #resume}. */
    void pause() {
        ChannelHandlerContext ctx = context;
        if (ctx != null) {
            isPaused = true;
            connection.paused();
            ctx.channel().config().setAutoRead(false);
        }
    }

    /**
     * Resumes reading. Thread-safe.
     *
     * @param onResume receives whether the connection is still large
     */
    void resume(Consumer<Boolean> onResume) {
        onLoop(ctx -> {
            isPaused = false;
            onResume.accept(inbound.isLarge(heldBytes));
            connections.readsResumed(connection);
            ctx.channel().config().setAutoRead(true);
        });
    }

    /** Thread-safe. */
    void scheduleUsageUpdate() {
        onLoop(this::updateUsage);
    }

    /** Schedules a task on the connection's event loop. Thread-safe. */
    void schedule(Runnable task, long delay, TimeUnit unit) {
        ChannelHandlerContext ctx = context;
        if (ctx != null) {
            ctx.executor().schedule(task, delay, unit);
        }
    }

    private void scheduleEviction(String reason) {
        evictionReason = reason;
        onLoop(ctx -> evict(reason));
    }

    private void onLoop(Consumer<ChannelHandlerContext> task) {
        ChannelHandlerContext ctx = context;
        if (ctx != null) {
            ctx.executor().execute(() -> task.accept(ctx));
        }
    }

    private void updateUsage(ChannelHandlerContext ctx) {
        if (ctx.channel().isActive()) {
            uncountedBytes = 0;
            changed(connection.inboundBytes() + unconsumedBytes(ctx));
        }
    }

    private void changed(long nowBytes) {
        long before = heldBytes;
        if (nowBytes != before) {
            heldBytes = nowBytes;
            // Small messages never pause a connection, so they need not be attributed.
            if (inbound.isLarge(before)) {
                inbound.attribute(chargedHolder, -before);
            }
            if (inbound.isLarge(nowBytes)) {
                chargedHolder = connection.holder().name();
                inbound.attribute(chargedHolder, nowBytes);
            }
            inbound.changed(this, before, nowBytes);
        }
    }

    /** The bytes received that no handler has requested yet. */
    private long unconsumedBytes(ChannelHandlerContext ctx) {
        Http2ConnectionHandler handler = http2(ctx);
        if (handler == null) {
            return 0;
        }
        Http2Connection streams = handler.connection();
        if (streams.numActiveStreams() == 0) {
            return 0;
        }
        Http2LocalFlowController flow = streams.local().flowController();
        long[] bytes = new long[1];
        try {
            streams.forEachActiveStream(stream -> {
                bytes[0] += flow.unconsumedBytes(stream);
                return true;
            });
        } catch (Http2Exception e) {
            LOG.debug("Cannot count the streams of {}", connection, e);
        }
        return bytes[0];
    }

    /** Looked up lazily, since it is added to the pipeline after this handler. */
    private @Nullable Http2ConnectionHandler http2(ChannelHandlerContext ctx) {
        if (http2 == null) {
            http2 = ctx.pipeline().get(Http2ConnectionHandler.class);
        }
        return http2;
    }

    /** Sends GOAWAY with the reason and closes the connection, discarding pending writes. */
    void evict(String reason) {
        ChannelHandlerContext ctx = context;
        if (ctx == null || evicting) {
            return;
        }
        evicting = true;
        Http2ConnectionHandler handler = http2(ctx);
        ChannelHandlerContext from = handler == null ? null : ctx.pipeline().context(handler);
        if (handler == null || from == null) {
            ctx.close();
            return;
        }
        // Schedule the close first, since allocating the frame may fail. Closing from this context bypasses the
        // HTTP/2 handler, which would wait for the open streams.
        schedule(ctx::close, GOAWAY_GRACE_MS, TimeUnit.MILLISECONDS);
        handler.goAway(
                from,
                handler.connection().remote().lastStreamCreated(),
                Http2Error.ENHANCE_YOUR_CALM.code(),
                Unpooled.copiedBuffer(reason, StandardCharsets.UTF_8),
                from.newPromise());
        from.flush();
    }
}
