package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import java.util.List;

/** Submits writes to a journal. Confined to one event loop. */
public interface LogWriter {
    /**
     * Queues a write. Never blocks. The writes of one loop become durable in the order of their tickets.
     *
     * @return the write's ticket: 1, 2, 3, ... for this writer
     */
    long append(GroupLog log, Persist write);

    /**
     * Offers committed entries that continue the log, to be appended to its segments without passing through the
     * journal. Never blocks. The outcome is {@link WriterListener#onCopied} or {@link WriterListener#onCopyFailed}.
     * The log's next {@link #append} cancels all copies that have not been reported durable, so the caller must append
     * their entries before anything else.
     *
     * @param lagBytes the estimated size of the whole catch-up that these entries belong to
     * @param mayYield whether the copy may wait in favor of the writes of other logs
     * @return false if the entries must be appended instead
     */
    default boolean tryCopy(GroupLog log, List<Entry> entries, long lagBytes, boolean mayYield) {
        return false;
    }
}
