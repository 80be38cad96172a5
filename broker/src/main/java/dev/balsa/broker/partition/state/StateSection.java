package dev.balsa.broker.partition.state;

import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.List;

/**
 * One part of the state that every replica of a partition derives from its committed entries. {@link PartitionState}
 * saves all sections atomically, with the applied index, and sends them in snapshots. Event loop only, unless noted.
 *
 * <p>A section saves itself as rows, under tags that no other section uses. The core has 1 to 15, and features choose
 * theirs from 16 on; {@code docs/reference/storage-format.md} lists them.
 */
public interface StateSection {
    /**
     * The end of the log that a forced recovery keeps. The state can be ahead of it, because a snapshot reflects
     * entries that the follower has yet to receive, and these can be lost with the leader.
     *
     * @param lastIndex the last entry that is kept
     * @param endOffset the offset after its last record. New records reuse the offsets from here on.
     * @param isEmpty whether the log restarts without entries at the end of its compacted prefix
     */
    record Truncation(long lastIndex, long endOffset, boolean isEmpty) {}

    /** Receives every committed entry once, in order, whatever its kind. Must be deterministic. */
    void apply(Entry entry);

    /** This replica has durably replaced its segments before an offset with a compacted prefix. */
    default void onCompacted(long endOffset) {}

    /** Whether there is something to save even if no entry has been applied since {@link #takeChanges}. */
    boolean hasChanges();

    /** Returns the rows that have been written or removed since the previous call, or since {@link #restore}. */
    List<StateRow> takeChanges();

    /** Returns all rows. */
    List<StateRow> capture();

    /**
     * Returns all rows, without the effects of the entries that a forced recovery has lost. Changes nothing.
     *
     * @throws IOException if the store cannot be read
     */
    List<StateRow> captureTruncated(Truncation truncation) throws IOException;

    /**
     * Returns the rows with which a replica starts again after it has lost both its state and its snapshot file. It
     * then replays its local log, which says nothing about the records from {@code logStartOffset} to {@code
     * localStartOffset}. A section that could mislead clients about those must remember the loss. Thread-safe.
     */
    default List<StateRow> afterLoss(long logStartOffset, long localStartOffset) {
        return List.of();
    }

    /**
     * Replaces the section with its rows of a saved state, in which it may have none.
     *
     * @throws IllegalArgumentException if a row is malformed
     */
    void restore(SavedState saved);
}
