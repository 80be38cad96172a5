package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Persist;

/** Submits writes to a journal. Confined to one event loop. */
public interface LogWriter {
    /**
     * Queues a write. Never blocks. The writes of one loop become durable in the order of their tickets.
     *
     * @return the write's ticket: 1, 2, 3, ... for this writer
     */
    long append(GroupLog log, Persist write);
}
