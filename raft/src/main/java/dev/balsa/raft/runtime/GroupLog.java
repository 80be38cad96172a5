package dev.balsa.raft.runtime;

import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.RecoveredLog;
import java.io.IOException;
import java.util.List;

/**
 * The log storage of one replica. Except for {@link #read}, methods are called only on the group's event loop and never
 * block.
 */
public interface GroupLog {
    GroupDescriptor descriptor();

    /** The state recovered from disk. Call once, before the first write. */
    RecoveredLog recovered();

    /** Entries up to this index are committed and may move to segments once locally durable. */
    void onCommitted(long commitIndex);

    /** The current disk state. Polled frequently. */
    default DiskState diskState() {
        return DiskState.HEALTHY;
    }

    /** The first readable entry of each term in the segments, oldest first. Called after a repair. */
    List<EntryId> terms();

    /**
     * Reads entries that are no longer in memory from segments. Blocking and thread-safe.
     *
     * @return at least one contiguous entry from {@code fromIndex}, up to {@code maxBytes} encoded bytes
     * @throws IOException if the range is not in segments, is unreadable or is corrupt
     */
    List<Entry> read(long fromIndex, int maxBytes) throws IOException;
}
