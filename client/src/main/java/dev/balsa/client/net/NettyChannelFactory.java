package dev.balsa.client.net;

import dev.balsa.wire.transport.WholeFrameReads;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.util.ResourceLeakDetector;
import java.util.concurrent.TimeUnit;

/** Channels over TCP, without encryption. */
public final class NettyChannelFactory implements ChannelFactory {
    /** The default of 1 MiB holds back a stream that is filled in frames of a quarter of it. */
    private static final int FLOW_CONTROL_WINDOW_BYTES = 2 << 20;

    /** A quarter of a MiB: with netty's own bound of 64 KiB a large answer takes four times as many system calls. */
    private static final int MOST_FRAMES_A_READ = 16;

    /**
     * Room for one lost packet. An attempt that meets a cut network goes on for twenty seconds otherwise, with ever longer pauses, and whoever
     * waits for it does not notice that the broker is back.
     */
    private static final int CONNECT_TIMEOUT_MS = 2_000;

    private static final int PAGE_BYTES = 8 << 10;
    /** So many pages make a piece, as a power of two. */
    private static final int PAGES_SHIFT = 11;

    /**
     * The memory of gRPC comes in pieces of 2 MiB, and netty's own in such of 4: requests and answers of a megabyte have them made, cleared
     * and given back all the time. A piece of 16 MiB stays. All clients of the process share it: their threads keep what is small.
     */
    private static final PooledByteBufAllocator MEMORY = new PooledByteBufAllocator(
            true,
            1,
            1,
            PAGE_BYTES,
            PAGES_SHIFT,
            PooledByteBufAllocator.defaultSmallCacheSize(),
            PooledByteBufAllocator.defaultNormalCacheSize(),
            false);

    private static final long KEEPALIVE_TIME_SECONDS = 20;
    private static final long KEEPALIVE_TIMEOUT_SECONDS = 10;

    /** Netty traces one network buffer in 128, with two stack traces each, unless told otherwise. Nobody outside of gRPC holds such a buffer. */
    private static final String LEAK_DETECTION = "io.grpc.netty.shaded.io.netty.leakDetection.level";

    private final int maxInboundMessageBytes;

    public NettyChannelFactory(int maxInboundMessageBytes) {
        this.maxInboundMessageBytes = maxInboundMessageBytes;
        if (System.getProperty(LEAK_DETECTION) == null) {
            ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        }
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
        Endpoint parsed = Endpoint.parse(endpoint);
        return NettyChannelBuilder.forAddress(parsed.host(), parsed.port())
                .usePlaintext()
                // Retries of the library keep sent messages in memory and know nothing of leaders and sequences.
                .disableRetry()
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(maxInboundMessageBytes)
                .withOption(ChannelOption.ALLOCATOR, MEMORY)
                .withOption(ChannelOption.RECVBUF_ALLOCATOR, WholeFrameReads.fromServers(MOST_FRAMES_A_READ))
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                .keepAliveTime(KEEPALIVE_TIME_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .keepAliveWithoutCalls(true)
                // All callbacks only fill an inbox.
                .directExecutor();
    }
}
