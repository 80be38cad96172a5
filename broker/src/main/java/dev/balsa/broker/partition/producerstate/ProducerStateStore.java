package dev.balsa.broker.partition.producerstate;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Persists committed producer state, so that a restart replays the log only from the applied index. Lost or outdated
 * state is rebuilt by replay.
 */
public interface ProducerStateStore {
    /**
     * Returns the last saved state, or {@link Saved#NONE}. Blocking.
     *
     * @throws IOException if it is unreadable; the group must not start
     */
    Saved load(RaftGroupId group) throws IOException;

    /**
     * Writes a change and its applied index atomically, without fsync. Non-blocking. The caller must wait for {@code
     * whenSaved} before saving the group's next change.
     *
     * @param whenSaved runs on any thread after the write; never runs if the store fails, which the store reports
     *     itself
     */
    void save(RaftGroupId group, Change change, Runnable whenSaved);

    /** The applied index of the group's snapshot file, or 0. Retention must keep all later entries. Thread-safe. */
    long durableIndex(RaftGroupId group);

    /** Requests a snapshot file of the group's saved state within seconds. Never blocks. */
    void flushSoon(RaftGroupId group);

    /**
     * Stages the next chunk of an incoming snapshot; position 0 discards earlier chunks. All are durable when the call
     * for the last one returns. Blocking.
     *
     * @throws IOException if the write fails or the snapshot is too large
     */
    void stage(RaftGroupId group, SnapshotChunk chunk) throws IOException;

    /** Returns the fully staged snapshot with this id, or null. Blocking. */
    byte @Nullable [] staged(RaftGroupId group, EntryId snapshot) throws IOException;

    /**
     * Atomically and durably replaces the saved state and discards staged chunks, after any queued saves. Later saves
     * of older state are ignored. Blocking.
     */
    void replace(RaftGroupId group, Saved state) throws IOException;

    /**
     * Like {@link #replace}, but does not block. The state may be older than the saved one.
     *
     * @param whenDurable as {@code whenSaved} of {@link #save}
     */
    void replaceLater(RaftGroupId group, Saved state, Runnable whenDurable);

    /** Deletes the group's state, after any queued saves. Blocking. */
    void delete(RaftGroupId group) throws IOException;

    /** @param appliedIndex the last entry reflected in the state, or 0 */
    record Saved(
            long appliedIndex,
            List<ProducerState> producers,
            List<TransactionState> transactions,
            List<AbortedChunk> aborted,
            CompactionState compaction) {
        public static final Saved NONE = new Saved(0, List.of());

        public Saved {
            producers = List.copyOf(producers);
            transactions = List.copyOf(transactions);
            aborted = List.copyOf(aborted);
        }

        /** The state of a partition that was never compacted. */
        public Saved(
                long appliedIndex,
                List<ProducerState> producers,
                List<TransactionState> transactions,
                List<AbortedChunk> aborted) {
            this(appliedIndex, producers, transactions, aborted, CompactionState.NONE);
        }

        /** The state of a partition without transactions. */
        public Saved(long appliedIndex, List<ProducerState> producers) {
            this(appliedIndex, producers, List.of(), List.of());
        }

        /** Returns the change that creates this state from nothing. */
        public Change asChange() {
            return new Change(
                    appliedIndex,
                    RowChanges.of(producers),
                    RowChanges.of(transactions),
                    RowChanges.of(aborted),
                    compaction);
        }
    }

    /**
     * @param appliedIndex the last entry reflected in the change
     * @param producers keyed by producer id, as are {@code transactions}
     * @param aborted keyed by {@link AbortedChunk#key}
     */
    record Change(
            long appliedIndex,
            RowChanges<ProducerState> producers,
            RowChanges<TransactionState> transactions,
            RowChanges<AbortedChunk> aborted,
            CompactionState compaction) {}
}
