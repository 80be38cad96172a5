package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.RaftSettings;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs a broker's Raft groups on event loops. Thread-safe. */
public interface RaftHost extends PeerListener, AutoCloseable {
    /**
     * Starts a group.
     *
     * @param listener creates the state machine from the group's handle, before the first step
     * @param appliedIndex delivery of committed entries starts after this index
     */
    RaftGroup start(
            GroupLog log,
            RaftSettings settings,
            EntryFactory entries,
            long appliedIndex,
            Function<RaftGroup, GroupListener> listener);

    /**
     * Stops a group. When {@code whenStopped} runs, its callbacks and I/O have ended, and its writes are durable unless
     * the store failed. It runs on the event loop, or immediately if the group is unknown.
     */
    void stop(RaftGroupId group, Runnable whenStopped);

    @Nullable
    RaftGroup group(RaftGroupId group);

    /** Resigns leadership of all groups and stops the event loops. Does not close the store. */
    @Override
    void close();
}
