package dev.balsa.broker.partition.state;

import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Persists committed producer state, so that a restart replays the log only from the applied index. Lost or outdated
 * state is rebuilt by replay.
 */
public interface PartitionStateStore {
    /**
     * Returns the last saved state, or {@link Saved#NONE}. Most rows of a large state count as evicted. Blocking.
     *
     * @throws IOException if it is unreadable; the group must not start
     */
    Saved load(RaftGroupId group) throws IOException;

    /**
     * Reads one saved row by its {@linkplain ProducerRow#key key}. Thread-safe; blocks only on a cache miss.
     *
     * @throws java.io.UncheckedIOException if the store has failed
     */
    @Nullable
    ProducerRow find(RaftGroupId group, long key);

    /**
     * Returns a page of saved rows, which is empty only at the end. Blocking.
     *
     * @param last the last row of the previous page, or null for the first page
     */
    List<ProducerRow> rows(RaftGroupId group, @Nullable ProducerRow last) throws IOException;

    /**
     * Opens a snapshot of the current state. Does not block.
     *
     * @param resident overrides the saved rows
     */
    SnapshotReader openSnapshot(RaftGroupId group, Saved resident) throws IOException;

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
     * @throws IOException if the write fails
     */
    void stage(RaftGroupId group, SnapshotChunk chunk) throws IOException;

    /** Returns the fully staged snapshot with this id, without its producer rows, or null. Blocking. */
    @Nullable
    Saved staged(RaftGroupId group, EntryId snapshot) throws IOException;

    /** Like {@link #replace}, with the staged snapshot. Returns its state, as {@link #load} does. */
    Saved install(RaftGroupId group, EntryId snapshot) throws IOException;

    /**
     * Durably replaces the saved state and discards staged chunks, after any queued saves. Later saves
     * of older state are ignored. Blocking.
     */
    void replace(RaftGroupId group, Saved state) throws IOException;

    /**
     * Like {@link #replace}, but does not block. The state may be older than the saved one.
     *
     * @param removedKeys if the state has evicted rows, they are kept except for these
     * @param whenDurable as {@code whenSaved} of {@link #save}
     */
    void replaceLater(RaftGroupId group, Saved state, List<Long> removedKeys, Runnable whenDurable);

    /** Deletes the group's state, after any queued saves. Blocking. */
    void delete(RaftGroupId group) throws IOException;

    /**
     * @param appliedIndex the last entry reflected in the state, or 0
     * @param transactions includes all open ones
     * @param evictedRows the number of further rows, which only the store has
     */
    record Saved(
            long appliedIndex,
            List<ProducerState> producers,
            List<TransactionState> transactions,
            List<AbortedChunk> aborted,
            CompactionState compaction,
            RemoteSegments remote,
            SavedQueues queues,
            long evictedRows) {
        public static final Saved NONE = new Saved(0, List.of());

        public Saved {
            producers = List.copyOf(producers);
            transactions = List.copyOf(transactions);
            aborted = List.copyOf(aborted);
        }

        /** The state of a partition without remote segments or queues. */
        public Saved(
                long appliedIndex,
                List<ProducerState> producers,
                List<TransactionState> transactions,
                List<AbortedChunk> aborted,
                CompactionState compaction,
                long evictedRows) {
            this(
                    appliedIndex,
                    producers,
                    transactions,
                    aborted,
                    compaction,
                    RemoteSegments.NONE,
                    SavedQueues.NONE,
                    evictedRows);
        }

        /** The state of a partition that was never compacted. */
        public Saved(
                long appliedIndex,
                List<ProducerState> producers,
                List<TransactionState> transactions,
                List<AbortedChunk> aborted) {
            this(appliedIndex, producers, transactions, aborted, CompactionState.NONE, 0);
        }

        static Saved of(
                long appliedIndex,
                Collection<ProducerRow> rows,
                long evictedRows,
                List<AbortedChunk> aborted,
                CompactionState compaction) {
            List<ProducerState> producers = new ArrayList<>();
            List<TransactionState> transactions = new ArrayList<>();
            for (ProducerRow row : rows) {
                switch (row) {
                    case ProducerState producer -> producers.add(producer);
                    case TransactionState transaction -> transactions.add(transaction);
                }
            }
            return new Saved(appliedIndex, producers, transactions, aborted, compaction, evictedRows);
        }

        public Saved withRemote(RemoteSegments segments) {
            return new Saved(appliedIndex, producers, transactions, aborted, compaction, segments, queues, evictedRows);
        }

        public Saved withQueues(SavedQueues states) {
            return new Saved(appliedIndex, producers, transactions, aborted, compaction, remote, states, evictedRows);
        }

        List<ProducerRow> rows() {
            return Stream.<ProducerRow>concat(producers.stream(), transactions.stream())
                    .toList();
        }

        /** The state of a partition without transactions. */
        public Saved(long appliedIndex, List<ProducerState> producers) {
            this(appliedIndex, producers, List.of(), List.of());
        }

        /** Returns the change that creates this state from nothing. */
        public Change asChange() {
            return new Change(
                    appliedIndex,
                    RowChanges.of(rows()),
                    RowChanges.of(aborted),
                    compaction,
                    RemoteSegments.NONE,
                    remote,
                    queues.equals(SavedQueues.NONE) ? null : queues);
        }
    }

    /**
     * @param appliedIndex the last entry reflected in the change
     * @param rows keyed by {@link ProducerRow#key}
     * @param aborted keyed by {@link AbortedChunk#key}
     * @param remoteBefore as saved before this change, so that only the difference is written
     * @param queues null if they are unchanged
     */
    record Change(
            long appliedIndex,
            RowChanges<ProducerRow> rows,
            RowChanges<AbortedChunk> aborted,
            CompactionState compaction,
            RemoteSegments remoteBefore,
            RemoteSegments remote,
            @Nullable SavedQueues queues) {}
}
