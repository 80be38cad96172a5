package dev.balsa.broker.metadata;

import dev.balsa.raft.GroupId;
import java.io.IOException;
import java.util.SortedMap;

/** The pending replica creations and deletions of this broker, which are persisted with the metadata image. */
public interface ImageStore {

    /**
     * Replicas of this broker that are to be made or removed and for which {@link #taskDone} was not kept yet. A replica
     * that the image places here, for which there is no task and which has no log, had one once: it may have voted, so making it
     * anew with nothing in it could lose committed entries.
     */
    SortedMap<GroupId, ReplicaTask> tasks() throws IOException;

    /** Forgets the group's task if it is still this one. Call it when the log is durably there or gone. Any thread. */
    void taskDone(GroupId group, ReplicaTask task) throws IOException;
}
