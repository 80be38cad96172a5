package dev.balsa.broker.peer.transport;

import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.Endpoint;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.common.net.TcpKeepalive;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import java.util.concurrent.TimeUnit;

/** Opens Raft channels over TCP with Netty. */
public final class NettyRaftChannels implements RaftChannels {
    /** The only inbound message is the handshake response. */
    private static final int INBOUND_MAX_BYTES = 64 << 10;

    private final TransportSettings settings;
    private final EventLoops loops;
    private final ChannelSecurity security;

    public NettyRaftChannels(TransportSettings settings, EventLoops loops, ChannelSecurity security) {
        this.security = security;
        this.settings = settings;
        this.loops = loops;
    }

    @Override
    public ManagedChannel open(Endpoint address) {
        return builder(address).build();
    }

    @Override
    public ManagedChannel openForData(Endpoint address) {
        return TcpKeepalive.watch(builder(address), settings.keepAliveTimeout()).build();
    }

    private NettyChannelBuilder builder(Endpoint address) {
        return GrpcChannels.builder(address, security)
                .eventLoopGroup(loops.group())
                .channelType(loops.clientType())
                .directExecutor()
                .disableRetry()
                // Ignore proxy settings; brokers connect directly.
                .proxyDetector(target -> null)
                .flowControlWindow(PeerListeners.FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(INBOUND_MAX_BYTES)
                .withOption(
                        ChannelOption.CONNECT_TIMEOUT_MILLIS,
                        Math.toIntExact(settings.connectTimeout().toMillis()))
                // If the OS supports it, the timeout also covers unacknowledged data, which avoids minutes of TCP
                // retransmission backoff during a network partition.
                .keepAliveTime(settings.keepAliveTime().toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(settings.keepAliveTimeout().toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveWithoutCalls(true);
    }
}
