package dev.balsa.broker.security;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;

/**
 * Puts TLS under a plaintext gRPC server if a connection starts with a handshake. Netty's {@code OptionalSslHandler}
 * does not fit, because an HTTP/2 server writes before it has read anything.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed channel operation closes the connection.
final class OptionalTls extends ChannelDuplexHandler {
    private static final byte HANDSHAKE_RECORD = 0x16;

    private final SslContext tls;

    /** The settings and at most a few pings, since the server closes a silent connection. */
    private final ByteArrayOutputStream held = new ByteArrayOutputStream();

    OptionalTls(SslContext tls) {
        this.tls = tls;
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        held.writeBytes(ByteBufUtil.getBytes((ByteBuf) message));
        ReferenceCountUtil.release(message);
        // The server waits for its last write before it closes.
        promise.trySuccess();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf first = (ByteBuf) message;
        if (first.getByte(first.readerIndex()) == HANDSHAKE_RECORD) {
            ctx.pipeline().addFirst(new SslHandler(tls.newEngine(ctx.alloc())));
        }
        ctx.writeAndFlush(ctx.alloc().buffer(held.size()).writeBytes(held.toByteArray()));
        ctx.pipeline().remove(this).fireChannelRead(message);
    }
}
