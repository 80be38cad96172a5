package dev.balsa.broker.grpc.limits;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2LocalFlowController;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Settings;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;

/**
 * Widens the HTTP/2 receive window of a distant client once it has sent much. A near client keeps the small window,
 * since a stream that the broker slows down holds its whole window in memory. {@link InboundMemory} bounds the total.
 * Event loop only.
 */
final class LongLinkWindow extends ChannelInboundHandlerAdapter {
    private static final long MIN_ROUND_TRIP_MICROS = 10_000;
    private static final int MIN_RECEIVED_BYTES = 1 << 20;

    /** The window is renewed when half of it is used. The other half covers Linux's largest send buffer. */
    private static final int WINDOW_BYTES = 8 << 20;

    private final InboundMemory inbound;
    private long receivedBytes;

    LongLinkWindow(InboundMemory inbound) {
        this.inbound = inbound;
    }

    /** Tests the round trip of a new connection's TCP handshake, which only Linux reports. */
    static boolean suits(Channel accepted) {
        return accepted instanceof EpollSocketChannel socket && socket.tcpInfo().rtt() >= MIN_ROUND_TRIP_MICROS;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) throws Http2Exception {
        receivedBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        ctx.fireChannelRead(message);
        if (receivedBytes < MIN_RECEIVED_BYTES || inbound.isFilling()) {
            return;
        }
        ChannelHandlerContext from = ctx.pipeline().context(Http2ConnectionHandler.class);
        if (from != null && from.handler() instanceof Http2ConnectionHandler http2) {
            ctx.pipeline().remove(this);
            Http2LocalFlowController flow = http2.decoder().flowController();
            Http2Stream connection = http2.connection().connectionStream();
            flow.incrementWindowSize(connection, WINDOW_BYTES - flow.initialWindowSize(connection));
            var _ = http2.encoder()
                    .writeSettings(from, new Http2Settings().initialWindowSize(WINDOW_BYTES), from.newPromise());
            from.flush();
        }
    }
}
