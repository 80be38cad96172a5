package dev.balsa.broker.peer.transport;

import dev.balsa.broker.peer.CallChannels;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.common.net.TcpKeepalive;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Opens TCP channels on the broker's shared event loops. */
public final class NettyCallChannels implements CallChannels {
    private static final long KEEP_ALIVE_SECONDS = 20;
    private static final Duration UNACKNOWLEDGED_TIMEOUT = Duration.ofSeconds(5);
    private static final int FLOW_CONTROL_WINDOW_BYTES = 2 << 20;

    private final EventLoops loops;
    private final ChannelSecurity security;

    public NettyCallChannels(EventLoops loops, ChannelSecurity security) {
        this.security = security;
        this.loops = loops;
    }

    @Override
    public ManagedChannel open(String endpoint) {
        return TcpKeepalive.watch(GrpcChannels.builder(endpoint, security), UNACKNOWLEDGED_TIMEOUT)
                .eventLoopGroup(loops.group())
                .channelType(loops.clientType())
                .directExecutor()
                .disableRetry()
                .proxyDetector(target -> null)
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .build();
    }
}
