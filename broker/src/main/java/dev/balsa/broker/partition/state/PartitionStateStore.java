package dev.balsa.broker.partition.state;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Persists the {@link PartitionState} of all replicas, so that a restart replays a log only from the applied index.
 * Lost or outdated state is rebuilt by replay.
 */
public interface PartitionStateStore {
    /**
     * Returns the last saved state, or {@link SavedState#NONE}. Most of many producer rows count as evicted. Blocking.
     *
     * @throws IOException if it is unreadable; the Raft group must not start
     */
    SavedState load(RaftGroupId group) throws IOException;

    /**
     * Reads one producer row by its {@linkplain ProducerRow#key key}. Thread-safe; blocks only on a cache miss.
     *
     * @throws java.io.UncheckedIOException if the store has failed
     */
    @Nullable
    ProducerRow find(RaftGroupId group, long key);

    /**
     * Returns a page of producer rows, which is empty only at the end. Blocking.
     *
     * @param last the last row of the previous page, or null for the first page
     */
    List<ProducerRow> rows(RaftGroupId group, @Nullable ProducerRow last) throws IOException;

    /**
     * Opens a snapshot of the current state. Does not block.
     *
     * @param resident overrides the saved rows
     */
    SnapshotReader openSnapshot(RaftGroupId group, SavedState resident) throws IOException;

    /**
     * Writes a change and its applied index atomically, without fsync. Non-blocking. The caller must wait for {@code
     * whenSaved} before saving the Raft group's next change.
     *
     * @param whenSaved runs on any thread after the write; never runs if the store fails, which the store reports
     *     itself
     */
    void save(RaftGroupId group, SavedState changes, Runnable whenSaved);

    /**
     * The applied index of the Raft group's snapshot file, or 0. Retention must keep all later entries. Thread-safe.
     */
    long durableIndex(RaftGroupId group);

    /** Requests a snapshot file of the Raft group's saved state within seconds. Never blocks. */
    void flushSoon(RaftGroupId group);

    /**
     * Stages the next chunk of an incoming snapshot; position 0 discards earlier chunks. All are durable when the call
     * for the last one returns. Blocking.
     *
     * @throws IOException if the write fails
     */
    void stage(RaftGroupId group, SnapshotChunk chunk) throws IOException;

    /**
     * Returns the fully staged snapshot with this id, without its producer rows, or null. Blocking.
     *
     * @throws IOException if its checksum is wrong or a producer row is malformed
     */
    @Nullable
    SavedState staged(RaftGroupId group, EntryId snapshot) throws IOException;

    /** Like {@link #replace}, with the staged snapshot. Returns its state, as {@link #load} does. */
    SavedState install(RaftGroupId group, EntryId snapshot) throws IOException;

    /**
     * Durably replaces the saved state and discards staged chunks, after any queued saves. Later saves
     * of older state are ignored. Blocking.
     */
    void replace(RaftGroupId group, SavedState state) throws IOException;

    /**
     * Like {@link #replace}, but does not block. The state may be older than the saved one.
     *
     * @param state if it has evicted rows, they are kept, except for those that it removes
     * @param whenDurable as {@code whenSaved} of {@link #save}
     */
    void replaceLater(RaftGroupId group, SavedState state, Runnable whenDurable);

    /** Deletes the Raft group's state, after any queued saves. Blocking. */
    void delete(RaftGroupId group) throws IOException;
}
