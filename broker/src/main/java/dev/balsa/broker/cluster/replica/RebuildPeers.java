package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.replication.reassignment.ReplicaRelease;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import java.util.concurrent.CompletableFuture;

/** The other brokers, as a replica that needs a rebuild reaches them. Thread-safe and non-blocking. */
public interface RebuildPeers {
    /** Runs {@link ReplicaRelease#release} for this broker's replica on another broker. Fails after a timeout. */
    CompletableFuture<ReplicaRelease.Outcome> release(int brokerId, RaftGroupId group, EntryId lastCommitted);
}
