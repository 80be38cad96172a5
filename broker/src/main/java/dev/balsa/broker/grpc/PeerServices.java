package dev.balsa.broker.grpc;

import com.google.protobuf.Message;
import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.DataPathHandlers;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Timeouts;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.peer.transport.DataPathMethod;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCalls;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.eclipse.jetty.server.Handler;

/**
 * Holds the handlers of this broker's peer calls, and binds them to the peer listener. One thread adds them, while any
 * thread may call them.
 */
public final class PeerServices implements DataPathHandlers {
    private static final Metadata.Key<byte[]> CLUSTER_ID =
            Metadata.Key.of("balsa-cluster-id-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private final BrokerIdentity identity;
    private final ClientInterceptor clusterHeader;

    /** By full method name. */
    private final Map<String, Handler<?, ?>> handlers = new ConcurrentHashMap<>();

    private final Map<String, ServerServiceDefinition.Builder> services = new TreeMap<>();
    private final Set<String> dataPathServices = new HashSet<>();

    public PeerServices(BrokerIdentity identity) {
        this.identity = identity;
        Metadata headers = new Metadata();
        headers.put(CLUSTER_ID, identity.clusterId().getBytes(StandardCharsets.UTF_8));
        clusterHeader = MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    @Override
    public <Q, R> void add(MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
        if (handlers.putIfAbsent(method.getFullMethodName(), handler) != null) {
            throw new IllegalArgumentException(method.getFullMethodName() + " has a handler already");
        }
        bind(
                method,
                (request, observer) -> UnaryCalls.respond(
                        observer, Futures.attempt(() -> handler.handle(new NetworkCall(Context.current()), request))));
    }

    @Override
    public <Q extends Message, R> void addDataPath(
            MethodDescriptor<Q, R> method,
            boolean returnsRecords,
            BiFunction<RequestContext, Q, CompletableFuture<R>> handler) {
        dataPathServices.add(method.getServiceName());
        bind(
                new DataPathMethod(returnsRecords).mark(method),
                (request, observer) -> GrpcCall.serve(observer, call -> handler.apply(call, request)));
    }

    private <Q, R> void bind(MethodDescriptor<Q, R> method, ServerCalls.UnaryMethod<Q, R> handler) {
        services.computeIfAbsent(method.getServiceName(), ServerServiceDefinition::builder)
                .addMethod(method, ServerCalls.asyncUnaryCall(handler));
    }

    /**
     * Adds the handlers to the peer listener, and makes all its services reject the brokers of other clusters. A call
     * that names no cluster passes: probes verify their peers themselves.
     *
     * @param connections is charged for the calls on the data path
     */
    public void addTo(ServerBuilder<?> listener, ClientConnections connections) {
        services.forEach((name, service) -> listener.addService(
                dataPathServices.contains(name)
                        ? ClientListeners.forwarded(service.build(), connections)
                        : service.build()));
        listener.intercept(new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                byte[] clusterId = headers.get(CLUSTER_ID);
                try {
                    identity.checkCluster(clusterId == null ? "" : new String(clusterId, StandardCharsets.UTF_8));
                } catch (FailureException e) {
                    return GrpcErrors.reject(call, e.failure());
                }
                return next.startCall(call, headers);
            }
        });
    }

    /** Returns a channel whose calls name this broker's cluster. */
    Channel addClusterId(Channel channel) {
        return ClientInterceptors.intercept(channel, clusterHeader);
    }

    /** Runs the method's handler, or returns empty if the call has to use the network. */
    <Q, R> Optional<CompletableFuture<R>> callDirectly(
            int brokerId, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
        @SuppressWarnings("unchecked") // The handler was added with the same method.
        var handler = (Handler<Q, R>) handlers.get(method.getFullMethodName());
        if (brokerId != identity.brokerId() || handler == null) {
            return Optional.empty();
        }
        CompletableFuture<R> response = new CompletableFuture<>();
        var _ = Futures.attempt(() -> handler.handle(new DirectCall(timeoutNanos, response), request))
                .whenComplete((value, thrown) -> {
                    if (thrown == null) {
                        response.complete(value);
                    } else {
                        response.completeExceptionally(Futures.cause(thrown));
                    }
                });
        return Optional.of(response);
    }

    private record NetworkCall(Context context) implements Call {
        @Override
        public long remainingNanos() {
            return UnaryCalls.remainingNanos(context.getDeadline());
        }

        @Override
        public long timeoutNanos() {
            return Timeouts.effectiveNanos(Timeouts.DEFAULT_MS, remainingNanos());
        }

        @Override
        public boolean isCancelled() {
            return context.isCancelled();
        }

        @Override
        public void onCancel(Runnable listener) {
            context.addListener(_ -> listener.run(), Runnable::run);
        }
    }

    private record DirectCall(long timeoutNanos, CompletableFuture<?> response) implements Call {
        @Override
        public long remainingNanos() {
            return timeoutNanos;
        }

        @Override
        public boolean isCancelled() {
            return response.isCancelled();
        }

        @Override
        public void onCancel(Runnable listener) {
            var _ = response.whenComplete((_, _) -> listener.run());
        }
    }
}
