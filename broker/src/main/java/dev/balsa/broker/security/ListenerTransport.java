package dev.balsa.broker.security;

import dev.balsa.common.net.FrameAlignedAllocator;
import io.grpc.InsecureServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextServerCredentials;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** Applies the server settings that differ between plaintext and TLS. */
public final class ListenerTransport {
    private ListenerTransport() {}

    /** @param tls null for plaintext */
    public static NettyServerBuilder builder(
            InetSocketAddress address,
            @Nullable SslContext tls,
            ChannelFactory<? extends ServerChannel> listeners,
            int maxFramesPerRead) {
        return tls == null
                ? NettyServerBuilder.forAddress(address, InsecureServerCredentials.create())
                        .channelFactory(listeners)
                        .withChildOption(
                                ChannelOption.RECVBUF_ALLOCATOR, FrameAlignedAllocator.fromClients(maxFramesPerRead))
                : NettyServerBuilder.forAddress(address, NettySslContextServerCredentials.create(tls))
                        .channelFactory(PlaintextRejection.addTo(listeners))
                        .withChildOption(
                                ChannelOption.RECVBUF_ALLOCATOR, FrameAlignedAllocator.forTls(maxFramesPerRead));
    }
}
