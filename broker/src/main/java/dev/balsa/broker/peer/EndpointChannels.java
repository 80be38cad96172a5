package dev.balsa.broker.peer;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Keeps one channel per broker, opened lazily and replaced when the endpoint changes. Thread-safe. */
public final class EndpointChannels implements BrokerChannels, AutoCloseable {
    private record Open(String endpoint, ManagedChannel channel) {}

    private final IntFunction<String> endpoints;
    private final CallChannels network;
    private final Map<Integer, Open> channels = new HashMap<>();
    private boolean closed;

    /** @param endpoints broker id to host:port, empty when unknown */
    public EndpointChannels(IntFunction<String> endpoints, CallChannels network) {
        this.endpoints = endpoints;
        this.network = network;
    }

    @Override
    public synchronized @Nullable Channel channel(int brokerId) {
        String endpoint = endpoints.apply(brokerId);
        if (endpoint.isEmpty() || closed) {
            return null;
        }
        Open open = channels.get(brokerId);
        if (open != null && open.endpoint().equals(endpoint)) {
            if (open.channel().getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
                // gRPC would fail calls for up to two minutes of backoff after the broker is back. Callers pace their
                // own retries.
                open.channel().resetConnectBackoff();
            }
            return open.channel();
        }
        if (open != null) {
            // In-flight calls are allowed to finish.
            open.channel().shutdown();
        }
        ManagedChannel channel = network.open(endpoint);
        channels.put(brokerId, new Open(endpoint, channel));
        return channel;
    }

    /** Cancels in-flight calls. */
    @Override
    public synchronized void close() {
        closed = true;
        channels.values().forEach(open -> open.channel().shutdownNow());
        channels.clear();
    }
}
