package dev.balsa.broker.grpc;

import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.api.memory.SocketMemory;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.grpc.limits.CallLimiter;
import dev.balsa.broker.grpc.limits.CallTracer;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.grpc.limits.ConnectionLimiter;
import dev.balsa.broker.grpc.limits.ForwardedCalls;
import dev.balsa.broker.grpc.limits.RequestDecoder;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.broker.security.ListenerSecurity;
import dev.balsa.broker.security.ListenerTls;
import dev.balsa.broker.security.ListenerTransport;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ReflectiveChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.WriteBufferWaterMark;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Configures the Netty server for clients, with a limit on every resource that a client can use. */
public final class ClientListeners {
    /** The size that a request may have in addition to its largest batch. */
    private static final int ENVELOPE_BYTES = 64 << 10;

    private static final int MAX_METADATA_BYTES = 8 << 10;
    private static final int FLOW_CONTROL_WINDOW_BYTES = 2 << 20;
    /** A connection that only fills its window must stay below what gets it evicted. */
    private static final int MIN_WINDOWS = 16;

    /**
     * Netty's default of 64 KiB splits a response into many small writes. A higher mark costs no memory, since
     * queued responses are already allocated and charged.
     */
    private static final WriteBufferWaterMark WRITE_BYTES = new WriteBufferWaterMark(512 << 10, 1 << 20);

    /** Keeps read buffers small, since thousands of connections may each retain one for a partial message. */
    private static final int MAX_FRAMES_PER_READ = 4;

    /** gRPC's default of 5 minutes would disconnect clients that send a keep-alive every 20 s. */
    private static final long MIN_CLIENT_KEEP_ALIVE_SECONDS = 10;

    private static final long KEEP_ALIVE_SECONDS = 20;

    /** Limits the calls that a connection may cancel within the window below. Normal clients stay far below it. */
    private static final int MAX_RESETS = 1_000;

    private static final int RESET_WINDOW_SECONDS = 10;

    private ClientListeners() {}

    /** @param executor runs all handlers except those of the data path, which only decode and enqueue */
    public static NettyServerBuilder builder(
            InetSocketAddress address,
            ListenerConfig config,
            ListenerSecurity security,
            EventLoops loops,
            FairExecutor executor,
            ClientConnections connections,
            ConnectionBudget.Listener budget,
            int maxCallsPerConnection) {
        ListenerTls certificates = security.tls();
        SslContext tls = certificates == null ? null : certificates.grpcListenerContext();
        CallAuthentication authentication = new CallAuthentication(security, loops.group());
        ConnectionLimiter limiter = new ConnectionLimiter(connections, loops.group(), budget, tls);
        ChannelFactory<? extends ServerChannel> listeners = new ReflectiveChannelFactory<>(loops.serverType());
        ChannelFactory<ServerChannel> limited = () -> {
            ServerChannel listener = listeners.newChannel();
            listener.pipeline().addLast(limiter);
            return listener;
        };
        var calls = new CallLimiter(CallAdmission.HOT);
        SocketMemory sockets = budget.sockets();
        NettyServerBuilder builder = ListenerTransport.builder(
                        address,
                        tls,
                        limited,
                        () -> security.wrongPorts().handler(WrongPortLog.Listener.GRPC, tls != null),
                        sockets.bufferBytes() > 0 ? 1 : MAX_FRAMES_PER_READ)
                .bossEventLoopGroup(loops.group())
                .workerEventLoopGroup(loops.group())
                .withChildOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_BYTES)
                .addTransportFilter(limiter.filter())
                .addStreamTracerFactory(connections.tracers())
                .addTransportFilter(authentication.filter())
                // The later interceptor runs first, so a call that waits for its login is already charged.
                .intercept(authentication)
                .intercept(calls)
                // Method lookup runs on the event loop; the call executor then picks the thread for the handler.
                .directExecutor()
                .callExecutor(new CallAdmission(authentication, calls, executor))
                .flowControlWindow(Math.min(FLOW_CONTROL_WINDOW_BYTES, sockets.inboundBytes() / MIN_WINDOWS))
                .maxInboundMessageSize(sockets.maxMessageBytes() + ENVELOPE_BYTES)
                .maxInboundMetadataSize(MAX_METADATA_BYTES)
                .maxConcurrentCallsPerConnection(maxCallsPerConnection)
                .maxRstFramesPerWindow(MAX_RESETS, RESET_WINDOW_SECONDS)
                .maxConnectionIdle(config.maxIdleNanos(), TimeUnit.NANOSECONDS)
                .permitKeepAliveTime(MIN_CLIENT_KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
        if (sockets.bufferBytes() > 0) {
            builder.withChildOption(ChannelOption.SO_RCVBUF, sockets.bufferBytes())
                    .withChildOption(ChannelOption.SO_SNDBUF, sockets.bufferBytes());
        }
        return config.keepalive().watch(builder);
    }

    /** Prepares a client service for the peer listener, where it has the same limits as on the client listener. */
    public static ServerServiceDefinition forwarded(ServerServiceDefinition service, ClientConnections connections) {
        return ServerInterceptors.interceptForward(
                RequestDecoder.bind(service),
                CallOrigin.forwarded(),
                new ForwardedCalls(connections),
                new CallLimiter(CallAdmission.HOT));
    }

    /**
     * Charges a call to its holder as it arrives, so that no queue holds a call that no budget counts. The calls of the
     * data path and the rejections stay on the event loop.
     */
    private record CallAdmission(CallAuthentication authentication, CallLimiter limiter, FairExecutor workers)
            implements ServerCallExecutorSupplier {
        private static final Set<String> HOT = Set.of(
                ProduceServiceGrpc.SERVICE_NAME,
                FetchServiceGrpc.SERVICE_NAME,
                // Clients leave a broker that is slow to respond to it.
                HealthGrpc.getCheckMethod().getFullMethodName(),
                QueueServiceGrpc.getReceiveMethod().getFullMethodName(),
                QueueServiceGrpc.getAcknowledgeMethod().getFullMethodName());

        @Override
        public <ReqT, RespT> Executor getExecutor(ServerCall<ReqT, RespT> call, Metadata metadata) {
            CallTracer tracer = CallTracer.current();
            authentication.identify(call, metadata, tracer);
            boolean isRejected = limiter.charge(tracer, call.getMethodDescriptor()) != null;
            return isRejected || CallLimiter.isHot(HOT, call.getMethodDescriptor())
                    ? Runnable::run
                    : workers.forCall(tracer.memory());
        }
    }
}
