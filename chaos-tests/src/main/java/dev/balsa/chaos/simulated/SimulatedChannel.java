package dev.balsa.chaos.simulated;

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
final class SimulatedChannel extends ManagedChannel {
    /** The call timeout in simulated time. If unset, a call can last as long as its connection. */
    static final CallOptions.Key<Long> TIMEOUT_MS = CallOptions.Key.create("simulated-timeout-ms");

    private static final long CONNECT_RETRY_US = 300_000;

    record Timeouts(long connectUs, long keepAliveUs) {}

    private final SimulatedNetwork network;
    private final SimulatedProcess process;
    private final String endpoint;
    private final int host;
    private final Timeouts timeouts;
    private final List<SimulatedClientCall<?, ?>> waiting = new ArrayList<>();
    private @Nullable SimulatedConnection connection;
    private @Nullable SimulatedServer peer;
    private boolean isConnecting;
    private boolean isShutdown;

    SimulatedChannel(SimulatedNetwork network, SimulatedProcess process, String endpoint, Timeouts timeouts) {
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
        return new SimulatedClientCall<>(network, process, this, method, options);
    }

    @Override
    public String authority() {
        return endpoint;
    }

    /** Starts the call once the channel is connected. */
    void start(SimulatedClientCall<?, ?> call) {
        if (isShutdown) {
            call.onDisconnect(Status.UNAVAILABLE.withDescription("Channel shutdown invoked"));
            return;
        }
        SimulatedConnection current = connection;
        SimulatedServer server = peer;
        if (current != null && server != null && current.isOpen() && !server.isShutdown()) {
            call.begin(current, server);
            return;
        }
        waiting.add(call);
        if (!isConnecting) {
            isConnecting = true;
            connect(network.world().queue().nowUs() + timeouts.connectUs());
        }
    }

    void forget(SimulatedClientCall<?, ?> call) {
        waiting.remove(call);
    }

    private void connect(long untilUs) {
        long outboundUs = network.latencyUs(process.host(), host);
        long inboundUs = network.latencyUs(host, process.host());
        network.world().queue().in(outboundUs, () -> {
            boolean isReachable = !network.link(process.host(), host).isCut() && network.hasPower(host);
            boolean hasResponse =
                    isReachable && !network.link(host, process.host()).isCut();
            SimulatedServer server = hasResponse ? network.listener(endpoint) : null;
            process.in(inboundUs, () -> onConnectResult(hasResponse, server, untilUs));
        });
    }

    private void onConnectResult(boolean hasResponse, @Nullable SimulatedServer server, long untilUs) {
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

    private void onConnected(SimulatedServer server) {
        isConnecting = false;
        SimulatedConnection made = new SimulatedConnection(network, process, server.process(), timeouts.keepAliveUs());
        connection = made;
        peer = server;
        server.accepted(made);
        List<SimulatedClientCall<?, ?>> calls = List.copyOf(waiting);
        waiting.clear();
        calls.forEach(call -> call.begin(made, server));
    }

    private void failWaitingCalls(Status status) {
        isConnecting = false;
        List<SimulatedClientCall<?, ?>> calls = List.copyOf(waiting);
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
        SimulatedConnection current = connection;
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
