package dev.balsa.raft.runtime;

import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import java.io.IOException;

/**
 * Reads and installs snapshots of a group's state machine. Implemented by the application. Calls to {@link #stage} and
 * {@link #install} never overlap.
 */
public interface GroupSnapshots {
    /**
     * Whether snapshots are labeled with the log start rather than the applied index, because the entries are
     * themselves application data. The snapshot's state may then be newer than its index and must tolerate replay of
     * entries it already includes.
     */
    default boolean isAtLogStart() {
        return false;
    }

    /**
     * Opens a point-in-time view of the state for a peer. Called on the event loop between listener callbacks, so it
     * must not block.
     *
     * @param snapshot the last delivered entry, or the log base if {@link #isAtLogStart}, in which case the state may
     *     be newer
     * @throws IOException if no snapshot is available now; the transfer is retried later
     */
    SnapshotReader open(SnapshotMetadata snapshot) throws IOException;

    /**
     * Stages the next chunk; position 0 discards earlier ones. For the last chunk, returns only when the whole snapshot
     * is durable. Staged data must stay invisible until {@link #install}. Blocking; not called on the event loop.
     *
     * @throws IOException if the chunk cannot be written; the replica halts
     */
    void stage(SnapshotChunk chunk) throws IOException;

    /**
     * Obtains the files that the completely staged snapshot refers to, if this replica lacks any. The log is not reset
     * before they are durable. Called on the event loop, so it must not block.
     *
     * @param whenDurable runs on any thread; never, if a later call supersedes this one
     * @return false if nothing is lacking, in which case the callback is not used
     */
    default boolean fetchFiles(Runnable whenDurable) {
        return false;
    }

    /**
     * Atomically and durably replaces the state with the staged snapshot. Must be idempotent: the log has already been
     * reset, so after a crash this is called again at startup. Blocking; not called on the event loop.
     *
     * @throws IOException on failure, or if a different snapshot is staged; the replica halts
     */
    void install(SnapshotMetadata snapshot) throws IOException;

    /**
     * Whether this failure of {@link #stage} or {@link #install} can end without a restart, as a full disk can. The
     * call is then repeated once a second, and the replica does not halt.
     */
    default boolean isTransient(IOException failure) {
        return false;
    }
}
