package dev.balsa.broker.peer;

import dev.balsa.raft.ReplicaId;

/** Reports which data directories of peers rollback detection has admitted or fenced. Thread-safe. */
public interface VerifiedDirectories {
    /** Returns whether this start of a peer may replicate with this node. */
    boolean isAdmitted(int nodeId, long startId);

    /** Returns whether a data directory is fenced on this node. */
    boolean isFenced(ReplicaId directory);
}
