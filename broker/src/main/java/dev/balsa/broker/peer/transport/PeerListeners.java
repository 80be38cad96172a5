package dev.balsa.broker.peer.transport;

import dev.balsa.broker.peer.Detour;
import dev.balsa.broker.security.PeerTls;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.net.TcpKeepalive;
import dev.balsa.proto.internal.v1.ControllerServiceGrpc;
import dev.balsa.proto.internal.v1.DiscoveryServiceGrpc;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ReflectiveChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import java.net.InetSocketAddress;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Configures the peer port, which serves Raft connections and a gRPC server. The caller adds the services. */
public final class PeerListeners {
    /** Bytes in flight per connection. Fixed, because the auto-tuned window needs several round trips to grow. */
    private static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;

    private static final int MAX_METADATA_BYTES = 8 << 10;
    /** More than a broker's request budget admits, so that a forwarded request never queues behind long polls. */
    private static final int MAX_CALLS_PER_CONNECTION = 16_384;

    private static final long MIN_PEER_KEEP_ALIVE_SECONDS = 5;
    private static final long KEEP_ALIVE_SECONDS = 20;

    private PeerListeners() {}

    /**
     * @param tls null for plaintext
     * @param executor runs all handlers except those of the data path, probes and broker heartbeats, which only decode
     *     and enqueue
     * @param raft takes over each Raft connection, on its thread. They close with the server
     */
    public static NettyServerBuilder builder(
            InetSocketAddress address,
            @Nullable PeerTls tls,
            WrongPortLog wrongPorts,
            TransportSettings settings,
            EventLoops loops,
            Executor executor,
            Consumer<PeerSocket> raft) {
        var port = new ProtocolSwitch.Port(tls, wrongPorts, settings.handshakeTimeout(), raft);
        ChannelFactory<? extends ServerChannel> listeners = new ReflectiveChannelFactory<>(loops.serverType());
        NettyServerBuilder builder = NettyServerBuilder.forAddress(address, InsecureServerCredentials.create())
                .channelFactory(() -> {
                    ServerChannel listener = listeners.newChannel();
                    listener.pipeline().addLast(port.acceptor());
                    return listener;
                })
                .bossEventLoopGroup(loops.group())
                .workerEventLoopGroup(loops.group())
                // Method lookup runs on the event loop; the call executor then picks the thread for the handler.
                .directExecutor()
                .callExecutor(new NonBlockingOnEventLoop(executor))
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(settings.inboundMaxBytes())
                .maxInboundMetadataSize(MAX_METADATA_BYTES)
                .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
                .permitKeepAliveWithoutCalls(true)
                .permitKeepAliveTime(MIN_PEER_KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
        return TcpKeepalive.DEFAULT.watch(builder);
    }

    private record NonBlockingOnEventLoop(Executor others) implements ServerCallExecutorSupplier {
        private static final String HEARTBEAT_METHOD =
                ControllerServiceGrpc.getBrokerHeartbeatMethod().getFullMethodName();

        @Override
        public <ReqT, RespT> Executor getExecutor(ServerCall<ReqT, RespT> call, Metadata metadata) {
            MethodDescriptor<ReqT, RespT> method = call.getMethodDescriptor();
            boolean isNonBlocking = method.getFullMethodName().equals(HEARTBEAT_METHOD)
                    || Detour.SERVICE_NAME.equals(method.getServiceName())
                    || DiscoveryServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
                    || method.getFullMethodName()
                            .equals(QueueServiceGrpc.getAcknowledgeMethod().getFullMethodName())
                    || DataPathMethod.isMarked(method)
                    || ProduceServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
                    || FetchServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
            return isNonBlocking ? Runnable::run : others;
        }
    }
}
