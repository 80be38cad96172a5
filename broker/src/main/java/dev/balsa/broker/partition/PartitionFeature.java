package dev.balsa.broker.partition;

import dev.balsa.broker.partition.state.StateSection;
import java.util.Optional;

/**
 * A feature that takes part in every partition replica of a broker. {@link Replicas#start} calls both methods once per
 * replica, in this order.
 */
public interface PartitionFeature {
    /** Returns the feature's part of the replicated state, if any. It is empty until the saved state is restored. */
    default Optional<StateSection> newSection() {
        return Optional.empty();
    }

    /** Returns the feature's part of the replica. The state is restored by now, but no entry has been applied. */
    ReplicaComponent newComponent(ReplicaContext replica);
}
