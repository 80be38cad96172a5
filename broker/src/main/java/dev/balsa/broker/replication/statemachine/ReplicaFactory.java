package dev.balsa.broker.replication.statemachine;

import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import java.io.IOException;

/** Starts and stops this broker's replicas of one kind of topic. Thread-safe. */
public interface ReplicaFactory {
    /** Loads the replica's saved state and starts it. Blocks. */
    void start(PartitionLog log, RaftSettings raft) throws IOException;

    /** As {@link dev.balsa.raft.runtime.RaftGroup#tryRetire}; true if the replica is not running. */
    boolean tryRetire(RaftGroupId group);

    /** Whether a write of the replica's saved state is in flight that {@link #stop} would not wait for. */
    default boolean isSaving(RaftGroupId group) {
        return false;
    }

    /** Stops the replica, if it runs, and calls {@code whenStopped} after its last write. */
    void stop(RaftGroupId group, Runnable whenStopped);

    /** Deletes the saved state of a removed replica, if there is any. Blocks. */
    void forget(RaftGroupId group) throws IOException;
}
