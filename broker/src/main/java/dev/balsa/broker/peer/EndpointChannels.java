package dev.balsa.broker.peer;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one channel per broker, opened lazily and replaced when the endpoint changes or the broker returns from an
 * outage. Its host name may have a new address by then, while the old channel is still connected to a dead or different
 * machine. Thread-safe.
 */
public final class EndpointChannels implements BrokerChannels, AutoCloseable {
    private record Open(String endpoint, int reconnects, ManagedChannel channel) {}

    private final IntFunction<String> endpoints;
    private final IntUnaryOperator reconnects;
    private final CallChannels network;
    private final Map<Integer, Open> channels = new HashMap<>();
    private boolean closed;

    /**
     * @param endpoints broker id to host:port, empty when unknown
     * @param reconnects broker id to the number of times that it became reachable
     */
    public EndpointChannels(IntFunction<String> endpoints, IntUnaryOperator reconnects, CallChannels network) {
        this.reconnects = reconnects;
        this.endpoints = endpoints;
        this.network = network;
    }

    @Override
    public synchronized @Nullable ManagedChannel channel(int brokerId) {
        String endpoint = endpoints.apply(brokerId);
        if (endpoint.isEmpty() || closed) {
            return null;
        }
        Open open = channels.get(brokerId);
        int reconnected = reconnects.applyAsInt(brokerId);
        if (open != null && open.endpoint().equals(endpoint) && open.reconnects() == reconnected) {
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
        channels.put(brokerId, new Open(endpoint, reconnected, channel));
        return channel;
    }

    /** Fails the calls in flight to a broker. The next call connects again. */
    public void abort(int brokerId) {
        Open open;
        synchronized (this) {
            open = channels.remove(brokerId);
        }
        if (open != null) {
            open.channel().shutdownNow();
        }
    }

    /** Cancels in-flight calls. */
    @Override
    public synchronized void close() {
        closed = true;
        channels.values().forEach(open -> open.channel().shutdownNow());
        channels.clear();
    }
}
