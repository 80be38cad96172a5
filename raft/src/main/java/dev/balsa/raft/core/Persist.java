package dev.balsa.raft.core;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One write of one group. Storage executes a group's writes in {@code seq} order. Within a write, the hard state
 * becomes durable no later than the entries, and the snapshot and truncation precede the entries. Once it is durable,
 * the host sends {@code sendAfterPersist} and steps {@link Input.Persisted}.
 *
 * @param seq strictly increasing
 * @param snapshot if not null, atomically replaces the log with the most recently staged snapshot; term and vote are
 *     preserved
 * @param truncateFrom first index to discard, or 0
 * @param hardState null if unchanged
 * @param entries contiguous, possibly empty
 * @param sendAfterPersist messages that must not be sent before this write is durable
 */
public record Persist(
        long seq,
        @Nullable SnapshotMetadata snapshot,
        long truncateFrom,
        @Nullable HardState hardState,
        List<Entry> entries,
        List<Effects.Send> sendAfterPersist) {
    public Persist {
        entries = List.copyOf(entries);
        sendAfterPersist = List.copyOf(sendAfterPersist);
    }

    /** A write without a snapshot. */
    public Persist(
            long seq,
            long truncateFrom,
            @Nullable HardState hardState,
            List<Entry> entries,
            List<Effects.Send> sendAfterPersist) {
        this(seq, null, truncateFrom, hardState, entries, sendAfterPersist);
    }
}
