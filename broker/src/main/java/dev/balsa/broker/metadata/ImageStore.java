package dev.balsa.broker.metadata;

import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.SortedMap;

/** The pending replica creations and deletions of this broker, which are persisted with the metadata image. */
public interface ImageStore {

    /**
     * Returns the tasks not yet marked by {@link #taskDone}. An assigned replica with neither a task nor a log has been
     * lost. It may have voted, so recreating it empty could lose committed entries.
     */
    SortedMap<RaftGroupId, ReplicaTask> tasks() throws IOException;

    /** Removes the task unless it was superseded. Call it once the log is durably created or deleted. Thread-safe. */
    void taskDone(RaftGroupId group, ReplicaTask task) throws IOException;
}
