package dev.balsa.system.memory;

import dev.balsa.broker.peer.transport.EventLoops;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A misbehaving HTTP/2 client that can send partial messages and leave responses unread. Request buffers are shared, so
 * that thousands of connections fit in one process.
 */
final class RawConnection {
    private final boolean reads;
    private final Http2ConnectionHandler http2;
    private final Channel channel;
    private final AtomicInteger nextStream = new AtomicInteger(1);
    private final AtomicLong receivedBytes = new AtomicLong();
    private volatile String goAwayReason = "";
    private volatile boolean hasEndedCall;

    private RawConnection(EventLoops loops, int port, boolean reads) {
        this.reads = reads;
        this.http2 = new Http2ConnectionHandlerBuilder()
                .server(false)
                .frameListener(new Reader())
                .build();
        this.channel = connect(loops, port, http2);
    }

    /** @param reads whether the client consumes responses */
    static RawConnection open(EventLoops loops, int port, boolean reads) {
        return new RawConnection(loops, port, reads);
    }

    /** Opens a connection that sends nothing, not even the HTTP/2 preface. */
    static Channel silent(EventLoops loops, int port) {
        return connect(loops, port, new ChannelInboundHandlerAdapter());
    }

    private static Channel connect(EventLoops loops, int port, ChannelHandler handler) {
        return new Bootstrap()
                .group(loops.group())
                .channel(loops.clientType())
                .handler(handler)
                .connect("127.0.0.1", port)
                .syncUninterruptibly()
                .channel();
    }

    boolean isOpen() {
        return channel.isActive();
    }

    /** Returns the number of response bytes received. */
    long receivedBytes() {
        return receivedBytes.get();
    }

    /** Whether the broker has ended a call. A call that it rejects at once has no response bytes. */
    boolean hasEndedCall() {
        return hasEndedCall;
    }

    /** Returns the debug data of the broker's GOAWAY frame, or an empty string. */
    String goAwayReason() {
        return goAwayReason;
    }

    /**
     * Starts a call and sends these request bytes. The caller keeps ownership of the buffers.
     *
     * @return the stream id
     */
    int call(String method, ByteBuf... parts) {
        int stream = nextStream.getAndAdd(2);
        Http2Headers headers = new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .authority("127.0.0.1")
                .path("/" + method)
                .add("content-type", "application/grpc")
                .add("te", "trailers");
        inLoop(context -> http2.encoder().writeHeaders(context, stream, headers, 0, false, context.newPromise()));
        send(stream, parts);
        return stream;
    }

    void send(int stream, ByteBuf... parts) {
        for (ByteBuf part : parts) {
            ByteBuf shared = part.retainedDuplicate();
            inLoop(context -> http2.encoder().writeData(context, stream, shared, 0, false, context.newPromise()));
        }
    }

    void close() {
        // Bypass the HTTP/2 handler, which would wait for open streams.
        channel.eventLoop().execute(() -> channel.unsafe().closeForcibly());
    }

    private interface Writing {
        void write(ChannelHandlerContext context);
    }

    private void inLoop(Writing task) {
        channel.eventLoop().execute(() -> {
            ChannelHandlerContext context = channel.pipeline().context(http2);
            if (context != null) {
                task.write(context);
                channel.flush();
            }
        });
    }

    private final class Reader extends Http2FrameAdapter {
        @Override
        public int onDataRead(
                ChannelHandlerContext context, int stream, ByteBuf data, int paddingBytes, boolean endOfStream) {
            receivedBytes.addAndGet(data.readableBytes());
            return reads ? data.readableBytes() + paddingBytes : 0;
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context,
                int stream,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int paddingBytes,
                boolean endOfStream) {
            if (endOfStream) {
                hasEndedCall = true;
            }
        }

        @Override
        public void onGoAwayRead(ChannelHandlerContext context, int lastStream, long error, ByteBuf reason) {
            goAwayReason = reason.toString(StandardCharsets.UTF_8);
        }
    }
}
