package dev.balsa.broker.security;

import dev.balsa.common.net.FrameAlignedAllocator;
import io.grpc.InsecureServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextServerCredentials;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Applies the server settings that differ between plaintext and TLS. */
public final class ListenerTransport {
    /** "BLSR", the first bytes of a Raft connection. */
    public static final int RAFT_PREFACE = 0x424c5352;

    private ListenerTransport() {}

    /**
     * @param tls null for plaintext
     * @param first creates the first handler of each connection
     */
    public static NettyServerBuilder builder(
            InetSocketAddress address,
            @Nullable SslContext tls,
            ChannelFactory<? extends ServerChannel> listeners,
            Supplier<ChannelHandler> first,
            int maxFramesPerRead) {
        return tls == null
                ? NettyServerBuilder.forAddress(address, InsecureServerCredentials.create())
                        .channelFactory(prepending(first, listeners))
                        .withChildOption(
                                ChannelOption.RECVBUF_ALLOCATOR, FrameAlignedAllocator.fromClients(maxFramesPerRead))
                : NettyServerBuilder.forAddress(address, NettySslContextServerCredentials.create(tls))
                        .channelFactory(prepending(first, prepending(PlaintextRejection::new, listeners)))
                        .withChildOption(
                                ChannelOption.RECVBUF_ALLOCATOR, FrameAlignedAllocator.forTls(maxFramesPerRead));
    }

    /** Returns a handler for one plaintext HTTP/2 connection, which tells its calls that the port requires TLS. */
    public static ChannelHandler plaintextRejection() {
        return new PlaintextRejection();
    }

    /** Puts a handler first in the pipeline of every connection that the listeners accept. */
    private static ChannelFactory<ServerChannel> prepending(
            Supplier<ChannelHandler> handlers, ChannelFactory<? extends ServerChannel> listeners) {
        return () -> {
            ServerChannel listener = listeners.newChannel();
            listener.pipeline().addLast(new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext ctx, Object accepted) {
                    ((Channel) accepted).pipeline().addFirst(handlers.get());
                    ctx.fireChannelRead(accepted);
                }
            });
            return listener;
        };
    }
}
