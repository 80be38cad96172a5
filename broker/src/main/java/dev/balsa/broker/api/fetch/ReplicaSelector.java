package dev.balsa.broker.api.fetch;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.partition.fetch.ReadPreference;
import java.util.function.Function;
import java.util.function.Supplier;

/** Finds the brokers in a client's rack (KIP-392). Stale metadata costs only a detour. Thread-safe. */
public final class ReplicaSelector {
    private final Supplier<MetadataImage> metadata;
    private final boolean isRackAware;

    /** @param isRackAware if false, leaders refer no client to a follower */
    public ReplicaSelector(Supplier<MetadataImage> metadata, boolean isRackAware) {
        this.metadata = metadata;
        this.isRackAware = isRackAware;
    }

    /**
     * Returns the preference of a client that accepts reads from followers.
     *
     * @param rack empty if the client cannot follow a referral
     * @param listener returns a broker's endpoint for the client's listener, or an empty string if it has none
     */
    public ReadPreference forRack(String rack, Function<BrokerRegistration, String> listener) {

        if (rack.isEmpty() || !isRackAware) {
            return ReadPreference.ANY_REPLICA;
        }
        return new ReadPreference(true, brokerId -> {
            BrokerRegistration broker = metadata.get().broker(brokerId);
            return broker != null
                    && broker.rack().equals(rack)
                    && !listener.apply(broker).isEmpty();
        });
    }
}
