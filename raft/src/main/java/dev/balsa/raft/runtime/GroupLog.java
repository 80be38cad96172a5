package dev.balsa.raft.runtime;

import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.RecoveredLog;
import java.io.IOException;
import java.util.List;

/**
 * The log storage of one replica. Except for reads, methods are called only on the group's event loop and never
 * block.
 */
public interface GroupLog {
    GroupDescriptor descriptor();

    /** The state recovered from disk. Call once, before the first write. */
    RecoveredLog recovered();

    /** Entries up to this index are committed and may move to segments once locally durable. */
    void onCommitted(long commitIndex);

    /**
     * Announces an entry above {@link Entry#MAX_REGULAR_BYTES}, so that {@link #diskState} tells whether it fits.
     */
    default void expectLargeEntry(int sizeBytes) {}

    /** Whether large entries of any group explain why writes take longer than an election timeout. */
    default boolean isDiskBusy() {
        return false;
    }

    /** Whether this replica leads only while no other can. Its {@link #diskState} is then slow. */
    default boolean yieldsLeadership() {
        return false;
    }

    /** The current disk state. Polled frequently. */
    default DiskState diskState() {
        return DiskState.HEALTHY;
    }

    /**
     * The first entry of each term in the segments, oldest first. Has no {@link EntryId#UNKNOWN_TERM} once {@link
     * #diskState} has reported no corruption.
     */
    List<EntryId> terms();

    /**
     * Reads entries that are no longer in memory from segments. Blocking and thread-safe.
     *
     * @return at least one contiguous entry from {@code fromIndex}, up to {@code maxBytes} encoded bytes
     * @throws IOException if the range is not in segments, is unreadable or is corrupt
     */
    List<Entry> read(long fromIndex, int maxBytes) throws IOException;

    /**
     * Whether this entry has been deleted from the front of the log. That is so before
     * {@link WriterListener#onLogStartAdvanced} reports it. Thread-safe.
     */
    boolean isDeleted(long index);

    /** Whether a read for a lagging peer that can wait for the next tick should do so, in favor of writes. */
    default boolean shouldCatchUpYield() {
        return false;
    }

    /**
     * As {@link #read}, and counts the read as background work.
     *
     * @param mayYield whether the caller has consulted {@link #shouldCatchUpYield}
     */
    default List<Entry> readForCatchUp(long fromIndex, int maxBytes, boolean mayYield) throws IOException {
        return read(fromIndex, maxBytes);
    }
}
