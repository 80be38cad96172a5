package dev.balsa.broker.security;

import dev.balsa.common.error.ErrorReason;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2HeadersFrame;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.util.concurrent.TimeUnit;

/**
 * Responds to every call of a plaintext gRPC client on a TLS port with {@code TLS_REQUIRED}. The TLS handler would only
 * close the connection, which a client cannot tell from a broker that is down. No call reaches a service.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed channel operation closes the connection.
final class PlaintextRejection extends ChannelInboundHandlerAdapter {
    /** The first byte of the HTTP/2 connection preface, with which no TLS record begins. */
    private static final byte PREFACE = 'P';

    private static final long LINGER_SECONDS = 5;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof ByteBuf bytes && bytes.isReadable() && bytes.getByte(bytes.readerIndex()) == PREFACE) {
            ctx.pipeline()
                    .addAfter(ctx.name(), null, new Responder())
                    .addAfter(
                            ctx.name(), null, Http2FrameCodecBuilder.forServer().build());
            ctx.executor().schedule(() -> ctx.close(), LINGER_SECONDS, TimeUnit.SECONDS);
        }
        ctx.fireChannelRead(message);
        ctx.pipeline().remove(this);
    }

    private static final class Responder extends ChannelInboundHandlerAdapter {
        private static final int MAX_CALLS = 100;

        private int calls;

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object frame) {
            if (frame instanceof Http2HeadersFrame request) {
                Http2Headers response = new DefaultHttp2Headers()
                        .status("200")
                        .set("content-type", "application/grpc")
                        .setInt("grpc-status", ErrorReason.TLS_REQUIRED.code().value())
                        .set(
                                "grpc-message",
                                "this port requires TLS; enable it, for example with security.protocol=SSL")
                        .set("balsa-reason", ErrorReason.TLS_REQUIRED.name());
                ctx.writeAndFlush(new DefaultHttp2HeadersFrame(response, true).stream(request.stream()));
                calls++;
            }
            ReferenceCountUtil.release(frame);
            if (calls > MAX_CALLS || !ctx.channel().isWritable()) {
                ctx.close();
            }
        }

        /** The TLS handler behind this one must see no traffic. */
        @Override
        public void channelReadComplete(ChannelHandlerContext ctx) {}

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            ReferenceCountUtil.release(event);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }
    }
}
