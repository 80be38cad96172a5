package dev.balsa.broker.cluster.recovery;

import dev.balsa.raft.ReplicaId;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** This broker's set of data directories that may never exchange Raft messages again. Needs no quorum. Thread-safe. */
@FunctionalInterface
public interface DirectoryFence {
    /**
     * Adds to the set. Completes with the whole set once it is durable and all connections to its members are closed.
     */
    CompletableFuture<List<ReplicaId>> extend(Collection<ReplicaId> directories);
}
