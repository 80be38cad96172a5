package dev.balsa.broker.replication.retention;

import dev.balsa.raft.log.EntryKind;

/** Appends control entries on a partition leader. Event loop only. */
public interface ControlLog {
    /** Whether everything appended so far is committed or lost. */
    boolean isIdle();

    /**
     * Appends an entry if this replica leads. Best effort: the next retention check repeats a rejected or lost entry.
     */
    void append(EntryKind kind, byte[] payload);
}
