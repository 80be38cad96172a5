package dev.balsa.broker.replication;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A client of the active controller, local or remote. Thread-safe and non-blocking. Every call has a timeout and fails
 * with {@link dev.balsa.broker.error.FailureException}.
 */
public interface ControllerLink {
    /** A block of consecutive producer ids. */
    record IdBlock(long firstProducerId, int count) {}

    /** @return the metadata version that the broker must apply to be up to date */
    CompletableFuture<Long> register(BrokerRegistration registration);

    /** @return the ids of the brokers that the controller considers alive */
    CompletableFuture<List<Integer>> heartbeat(BrokerRegistration registration);

    CompletableFuture<IdBlock> allocateProducerIds(ReplicaId broker);

    /**
     * Reports the committed voters of a group that this broker leads.
     *
     * @param assignmentEpoch identifies the target assignment that was reached
     */
    CompletableFuture<Void> reportReplicas(RaftGroupId group, int assignmentEpoch, List<ReplicaId> voters);
}
