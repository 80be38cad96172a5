package dev.balsa.client.net;

import io.grpc.ManagedChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Lazily opens one channel per broker. Clients use separate instances for data and control traffic, so that flow
 * control on one cannot block the other. Thread-safe.
 */
public final class BrokerChannels implements AutoCloseable {
    private final ChannelFactory factory;
    private final Map<String, ManagedChannel> channels = new HashMap<>();
    private boolean closed;

    public BrokerChannels(ChannelFactory factory) {
        this.factory = factory;
    }

    /** @throws IllegalStateException after {@link #close} */
    public synchronized ManagedChannel get(String endpoint) {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
        return channels.computeIfAbsent(endpoint, factory::open);
    }

    /**
     * Drops a failed channel so that the next use reconnects immediately, bypassing gRPC's backoff of a second or more.
     * In-flight calls are not cancelled.
     */
    public synchronized void discard(String endpoint, ManagedChannel channel) {
        if (channels.remove(endpoint, channel)) {
            channel.shutdown();
        }
    }

    /** Cancels all calls and closes the channels. */
    @Override
    public synchronized void close() {
        closed = true;
        // Iterate over a copy: a cancelled call may discard its channel reentrantly.
        List<ManagedChannel> open = List.copyOf(channels.values());
        channels.clear();
        open.forEach(ManagedChannel::shutdownNow);
    }
}
