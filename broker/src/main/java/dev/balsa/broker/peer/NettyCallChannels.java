package dev.balsa.broker.peer;

import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.GrpcChannels;
import io.grpc.ManagedChannel;
import java.util.concurrent.TimeUnit;

/** Opens TCP channels on the broker's shared event loops. */
public final class NettyCallChannels implements CallChannels {
    private static final long KEEP_ALIVE_SECONDS = 20;
    private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 5;
    private static final int FLOW_CONTROL_WINDOW_BYTES = 2 << 20;

    private final EventLoops loops;
    private final ChannelSecurity security;

    public NettyCallChannels(EventLoops loops, ChannelSecurity security) {
        this.security = security;
        this.loops = loops;
    }

    @Override
    public ManagedChannel open(String endpoint) {
        return GrpcChannels.builder(endpoint, security)
                .eventLoopGroup(loops.group())
                .channelType(loops.clientType())
                .directExecutor()
                .disableRetry()
                .proxyDetector(target -> null)
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .build();
    }
}
