package dev.balsa.client.net;

import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.FrameAlignedAllocator;
import dev.balsa.common.net.GrpcChannels;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.util.ResourceLeakDetector;
import io.grpc.stub.MetadataUtils;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Creates TCP channels. */
public final class NettyChannelFactory implements ChannelFactory {
    /** Twice the largest fetch response, so that a broker sends one without waiting for a window update. */
    private static final int FLOW_CONTROL_WINDOW_BYTES = 8 << 20;

    /** 256 KiB per read. Netty's 64 KiB limit would take four times as many system calls for a large response. */
    private static final int MAX_FRAMES_PER_READ = 16;

    /**
     * Allows for one lost packet. Otherwise a connect during a network partition backs off for twenty seconds and
     * misses the broker's return.
     */
    private static final int CONNECT_TIMEOUT_MS = 2_000;

    private static final int PAGE_BYTES = 8 << 10;
    /** Base-2 logarithm of the number of pages per chunk. A process with a very small heap gets chunks of 1 MiB. */
    private static final int PAGES_SHIFT = Runtime.getRuntime().maxMemory() < 80 << 20 ? 7 : 11;

    /**
     * A process-wide allocator with 16 MiB chunks; threads cache small buffers. With the default chunks of gRPC (2 MiB)
     * or Netty (4 MiB), megabyte-sized messages cause constant allocation, zeroing and freeing.
     */
    private static final PooledByteBufAllocator ALLOCATOR = new PooledByteBufAllocator(
            true,
            1,
            1,
            PAGE_BYTES,
            PAGES_SHIFT,
            PooledByteBufAllocator.defaultSmallCacheSize(),
            PooledByteBufAllocator.defaultNormalCacheSize(),
            false);

    private static final long KEEPALIVE_TIME_SECONDS = 20;
    /** A ping may wait behind data on a slow link. Probes detect failures much sooner. */
    private static final long KEEPALIVE_TIMEOUT_SECONDS = 120;

    /**
     * By default Netty samples one buffer in 128, at two stack traces each. That is needless here, since no buffer
     * leaves gRPC.
     */
    private static final String LEAK_DETECTION = "io.grpc.netty.shaded.io.netty.leakDetection.level";

    /** Headers are limited, and brokers ignore the rest. */
    private static final int MAX_CLIENT_ID_CHARS = 256;

    private final List<ClientInterceptor> interceptors;
    private final int maxInboundMessageBytes;
    private final ChannelSecurity security;

    public NettyChannelFactory(int maxInboundMessageBytes, ChannelSecurity security) {
        this(maxInboundMessageBytes, security, null);
    }

    /** @param clientId the value of the option {@code client.id}, by which brokers select quotas */
    public NettyChannelFactory(int maxInboundMessageBytes, ChannelSecurity security, @Nullable Object clientId) {
        this.interceptors = clientId == null
                ? List.of()
                : List.of(sending(clientId.toString().strip()));
        this.security = security;
        this.maxInboundMessageBytes = maxInboundMessageBytes;
        if (System.getProperty(LEAK_DETECTION) == null) {
            ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        }
    }

    private static ClientInterceptor sending(String clientId) {
        String shortened = clientId.substring(0, Math.min(clientId.length(), MAX_CLIENT_ID_CHARS));
        Metadata headers = new Metadata();
        headers.put(GrpcChannels.CLIENT_ID, shortened.getBytes(StandardCharsets.UTF_8));
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    @Override
    public ManagedChannel open(String endpoint) {
        return builder(endpoint).build();
    }

    @Override
    public ChannelFactory servedBy(SocketLoop sockets) {
        return endpoint -> sockets.open(builder(endpoint));
    }

    private NettyChannelBuilder builder(String endpoint) {
        return GrpcChannels.builder(endpoint, security)
                .intercept(interceptors)
                // gRPC's retries buffer sent messages and are unaware of leaders and sequence numbers.
                .disableRetry()
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(maxInboundMessageBytes)
                .withOption(ChannelOption.ALLOCATOR, ALLOCATOR)
                .withOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        security.isEncrypted()
                                ? FrameAlignedAllocator.forTls(MAX_FRAMES_PER_READ)
                                : FrameAlignedAllocator.fromServers(MAX_FRAMES_PER_READ))
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                .keepAliveTime(KEEPALIVE_TIME_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .keepAliveWithoutCalls(true)
                // Callbacks only enqueue to an inbox.
                .directExecutor();
    }
}
