package dev.balsa.broker.peer;

import dev.balsa.raft.ReplicaId;

/** What rollback detection has established about the data directories of other nodes. Thread-safe. */
public interface VerifiedDirectories {
    /** Returns whether this start of a peer may replicate with this node. */
    boolean isAdmitted(int nodeId, long startId);

    /** Returns whether a data directory is fenced on this node. */
    boolean isFenced(ReplicaId directory);
}
