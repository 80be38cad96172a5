package dev.balsa.broker.peer;

import io.grpc.ManagedChannel;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Supplies the channels to the peer listeners of other brokers. Thread-safe and non-blocking. */
public interface BrokerChannels {
    /** Returns a channel for one call, or null if the broker's endpoint is unknown. */
    @Nullable
    ManagedChannel channel(int brokerId);

    /** Called when the call on a channel has ended. */
    default void release(ManagedChannel channel) {}

    /**
     * Opens a connection for each call. A shared channel that waits to reconnect would make a running broker look lost.
     *
     * @param endpoints broker id to host:port, empty when unknown
     */
    static BrokerChannels unshared(IntFunction<String> endpoints, CallChannels network) {
        return new BrokerChannels() {
            @Override
            public @Nullable ManagedChannel channel(int brokerId) {
                String endpoint = endpoints.apply(brokerId);
                return endpoint.isEmpty() ? null : network.open(endpoint);
            }

            @Override
            public void release(ManagedChannel channel) {
                channel.shutdownNow();
            }
        };
    }
}
