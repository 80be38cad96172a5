package dev.balsa.broker.grpc;

import com.google.protobuf.Descriptors;
import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.grpc.limits.CallLimiter;
import dev.balsa.broker.grpc.limits.ClientConnections;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.raft.runtime.MonotonicClock;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Serves the bound services to another transport, with the checks, budgets and metrics of gRPC. Thread-safe. */
public final class LocalServer {
    private final Map<String, ServerMethodDefinition<?, ?>> definitions = new HashMap<>();
    private final SortedMap<String, Descriptors.MethodDescriptor> methods = new TreeMap<>();
    private final ClientConnections connections;
    private final RequestObserver observer;
    private final MonotonicClock clock;
    private volatile boolean isShutDown;

    /** @param services results of {@link dev.balsa.broker.grpc.limits.RequestDecoder#bind} */
    public LocalServer(
            List<ServerServiceDefinition> services,
            ClientConnections connections,
            RequestObserver observer,
            MonotonicClock clock) {
        this.connections = connections;
        this.observer = observer;
        this.clock = clock;
        for (ServerServiceDefinition service : services) {
            ServerInterceptors.intercept(service, CallLimiter.withoutCharge())
                    .getMethods()
                    .forEach(this::add);
        }
    }

    private void add(ServerMethodDefinition<?, ?> definition) {
        MethodDescriptor<?, ?> method = definition.getMethodDescriptor();
        if (method.getType().clientSendsOneMessage()
                && method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema) {
            methods.put(method.getFullMethodName(), schema.getMethodDescriptor());
            definitions.put(schema.getMethodDescriptor().getFullName(), definition);
        }
    }

    /** The methods that take one request, by names such as {@code balsa.v1.FetchService/Fetch}. */
    public SortedMap<String, Descriptors.MethodDescriptor> methods() {
        return Collections.unmodifiableSortedMap(methods);
    }

    /**
     * Opens a call, which has the memory shares of one connection. The caller must close it.
     *
     * @param method one of {@link #methods}
     * @param evict closes the client's connection if it stalls while memory is scarce; must not block
     * @param events receives the outputs in order, on any thread; must not block
     */
    public LocalCall open(
            Descriptors.MethodDescriptor method, String address, Runnable evict, Consumer<LocalCall.Event> events) {
        long startNanos = clock.nanos();
        ClientConnections.SingleCall connection = connections.openSingleCall(address, evict);
        return new LocalCall(
                Objects.requireNonNull(definitions.get(method.getFullName())), connection.tracer(), events, status -> {
                    connection.close().run();
                    observer.onRequest(
                            method.getName(),
                            status.getCode().name(),
                            method.isServerStreaming() ? -1 : clock.nanos() - startNanos);
                });
    }

    /** Returns the party to which a call of one of {@link #methods} counts. */
    public Holder holder(Principal principal, CallOrigin origin, Descriptors.MethodDescriptor method) {
        return connections.holder(
                principal,
                origin.host(),
                origin.listener(),
                Objects.requireNonNull(definitions.get(method.getFullName())).getMethodDescriptor());
    }

    /** Whether the broker is stopping, so that open calls may never complete. */
    public boolean isShutDown() {
        return isShutDown;
    }

    public void shutDown() {
        isShutDown = true;
    }
}
