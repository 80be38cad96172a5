package dev.balsa.chaos.simulated;

import io.grpc.BindableService;
import io.grpc.CompressorRegistry;
import io.grpc.DecompressorRegistry;
import io.grpc.HandlerRegistry;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.io.File;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A simulated gRPC server. Its handlers run as events of its process. */
final class SimulatedServer extends Server {
    private final SimulatedNetwork network;
    private final SimulatedProcess process;
    private final String endpoint;
    private final int port;
    private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
    private final List<SimulatedConnection> connections = new ArrayList<>();
    private boolean isShutdown;

    private SimulatedServer(SimulatedNetwork network, SimulatedProcess process, String endpoint, int port) {
        this.network = network;
        this.process = process;
        this.endpoint = endpoint;
        this.port = port;
    }

    SimulatedProcess process() {
        return process;
    }

    void accepted(SimulatedConnection connection) {
        connections.removeIf(old -> !old.isOpen());
        connections.add(connection);
    }

    String endpoint() {
        return endpoint;
    }

    /** Returns the method's definition, or null if it is not registered. */
    @Nullable
    ServerMethodDefinition<?, ?> method(String fullName) {
        return methods.get(fullName);
    }

    @Override
    public Server start() {
        network.listen(endpoint, this);
        return this;
    }

    @Override
    public int getPort() {
        return port;
    }

    /** Accepts no further calls, and lets those in flight finish. */
    @Override
    public Server shutdown() {
        isShutdown = true;
        network.stopListening(this);
        return this;
    }

    @Override
    public Server shutdownNow() {
        shutdown();
        connections.forEach(connection -> connection.closeBy(process));
        return this;
    }

    @Override
    public boolean isShutdown() {
        return isShutdown;
    }

    @Override
    public boolean isTerminated() {
        return isShutdown && connections.stream().noneMatch(SimulatedConnection::isInUse);
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return isShutdown;
    }

    @Override
    public void awaitTermination() {
        throw new UnsupportedOperationException("blocking is not supported in simulation");
    }

    /** Builds a simulated server. Executors, limits and transport security do not apply. */
    static final class Builder extends ServerBuilder<Builder> {
        private final SimulatedServer server;
        private final List<ServerServiceDefinition> services = new ArrayList<>();
        private final List<ServerInterceptor> interceptors = new ArrayList<>();

        Builder(SimulatedNetwork network, SimulatedProcess process, String endpoint, int port) {
            this.server = new SimulatedServer(network, process, endpoint, port);
        }

        @Override
        public Builder directExecutor() {
            return this;
        }

        @Override
        public Builder executor(@Nullable Executor executor) {
            return this;
        }

        @Override
        public Builder addService(ServerServiceDefinition service) {
            services.add(service);
            return this;
        }

        @Override
        public Builder addService(BindableService service) {
            return addService(service.bindService());
        }

        @Override
        public Builder intercept(ServerInterceptor interceptor) {
            interceptors.add(interceptor);
            return this;
        }

        @Override
        public Builder fallbackHandlerRegistry(@Nullable HandlerRegistry registry) {
            return this;
        }

        @Override
        public Builder useTransportSecurity(File chain, File key) {
            throw new UnsupportedOperationException("TLS is not supported in simulation");
        }

        @Override
        public Builder decompressorRegistry(@Nullable DecompressorRegistry registry) {
            return this;
        }

        @Override
        public Builder compressorRegistry(@Nullable CompressorRegistry registry) {
            return this;
        }

        @Override
        public Server build() {
            services.forEach(service -> ServerInterceptors.intercept(service, interceptors)
                    .getMethods()
                    .forEach(method ->
                            server.methods.put(method.getMethodDescriptor().getFullMethodName(), method)));
            return server;
        }
    }
}
