package dev.balsa.chaos.virtual;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A simulated gRPC channel. Connects on the first call, and reconnects on the next call after a disconnect. */
final class VirtualChannel extends ManagedChannel {
    /** The call timeout in virtual time. If unset, a call can last as long as its connection. */
    static final CallOptions.Key<Long> TIMEOUT_MS = CallOptions.Key.create("virtual-timeout-ms");

    private static final long CONNECT_RETRY_US = 300_000;

    record Timeouts(long connectUs, long keepAliveUs) {}

    private final VirtualNetwork network;
    private final VirtualProcess process;
    private final String endpoint;
    private final int host;
    private final Timeouts timeouts;
    private final List<VirtualClientCall<?, ?>> waiting = new ArrayList<>();
    private @Nullable VirtualConnection connection;
    private @Nullable VirtualServer peer;
    private boolean isConnecting;
    private boolean isShutdown;

    VirtualChannel(VirtualNetwork network, VirtualProcess process, String endpoint, Timeouts timeouts) {
        this.network = network;
        this.process = process;
        this.endpoint = endpoint;
        this.host = Hosts.ofEndpoint(endpoint);
        this.timeouts = timeouts;
    }

    @Override
    public <Q, S> ClientCall<Q, S> newCall(MethodDescriptor<Q, S> method, CallOptions options) {
        if (options.getExecutor() != null) {
            throw new IllegalStateException("blocking calls cannot be simulated: " + method.getFullMethodName());
        }
        return new VirtualClientCall<>(network, process, this, method, options);
    }

    @Override
    public String authority() {
        return endpoint;
    }

    /** Starts the call once the channel is connected. */
    void start(VirtualClientCall<?, ?> call) {
        if (isShutdown) {
            call.onDisconnect(Status.UNAVAILABLE.withDescription("Channel shutdown invoked"));
            return;
        }
        VirtualConnection current = connection;
        VirtualServer server = peer;
        if (current != null && server != null && current.isOpen()) {
            call.begin(current, server);
            return;
        }
        waiting.add(call);
        if (!isConnecting) {
            isConnecting = true;
            connect(network.world().queue().nowUs() + timeouts.connectUs());
        }
    }

    void forget(VirtualClientCall<?, ?> call) {
        waiting.remove(call);
    }

    private void connect(long untilUs) {
        long outboundUs = network.latencyUs(process.host(), host);
        long inboundUs = network.latencyUs(host, process.host());
        network.world().queue().in(outboundUs, () -> {
            boolean isReachable = !network.link(process.host(), host).isCut() && network.hasPower(host);
            boolean hasResponse =
                    isReachable && !network.link(host, process.host()).isCut();
            VirtualServer server = hasResponse ? network.listener(endpoint) : null;
            process.in(inboundUs, () -> onConnectResult(hasResponse, server, untilUs));
        });
    }

    private void onConnectResult(boolean hasResponse, @Nullable VirtualServer server, long untilUs) {
        if (isShutdown) {
            return;
        }
        if (server != null && !server.process().isDead() && !server.isShutdown()) {
            onConnected(server);
        } else if (hasResponse) {
            failWaitingCalls(Status.UNAVAILABLE
                    .withDescription("io exception")
                    .withCause(new ConnectException("Connection refused: " + endpoint)));
        } else if (network.world().queue().nowUs() >= untilUs) {
            failWaitingCalls(Status.UNAVAILABLE
                    .withDescription("io exception")
                    .withCause(new ConnectException("connection timed out: " + endpoint)));
        } else {
            process.in(CONNECT_RETRY_US, () -> connect(untilUs));
        }
    }

    private void onConnected(VirtualServer server) {
        isConnecting = false;
        VirtualConnection made = new VirtualConnection(network, process, server.process(), timeouts.keepAliveUs());
        connection = made;
        peer = server;
        server.accepted(made);
        List<VirtualClientCall<?, ?>> calls = List.copyOf(waiting);
        waiting.clear();
        calls.forEach(call -> call.begin(made, server));
    }

    private void failWaitingCalls(Status status) {
        isConnecting = false;
        List<VirtualClientCall<?, ?>> calls = List.copyOf(waiting);
        waiting.clear();
        calls.forEach(call -> call.onDisconnect(status));
    }

    @Override
    public ManagedChannel shutdown() {
        // In-flight calls run to completion.
        isShutdown = true;
        return this;
    }

    @Override
    public ManagedChannel shutdownNow() {
        isShutdown = true;
        failWaitingCalls(Status.UNAVAILABLE.withDescription("Channel shutdownNow invoked"));
        VirtualConnection current = connection;
        if (current != null) {
            current.closeBy(process);
        }
        return this;
    }

    @Override
    public boolean isShutdown() {
        return isShutdown;
    }

    @Override
    public boolean isTerminated() {
        return isShutdown;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return isShutdown;
    }

    /** Simulated calls connect individually, so there is no reconnect backoff. */
    @Override
    public ConnectivityState getState(boolean requestConnection) {
        return ConnectivityState.IDLE;
    }
}
