package dev.balsa.broker.cluster.recovery;

import dev.balsa.raft.ReplicaId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Calls the {@link LocalRecovery} of any broker, this one included. Thread-safe; every call completes within a few
 * seconds.
 */
public interface RecoveryPeers {
    /** Completes with an empty result if the broker is unreachable, and fails if it responds with an error. */
    CompletableFuture<Optional<BrokerInspection>> inspect(int brokerId);

    CompletableFuture<?> fence(ReplicaId recipient, Collection<ReplicaId> directories);

    CompletableFuture<?> truncateStates(ReplicaId recipient, List<RecoveryStep.TruncateState> groups);

    CompletableFuture<?> force(ReplicaId recipient, List<RecoveryStep.Force> groups);
}
