package dev.balsa.raft.core;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.membership.Configuration;

/**
 * Creates entries on the leader once their index and term are known. Called synchronously within a step. Other fields
 * (offset, append time) derive from the previous entry, so a rejection or truncation needs no rollback.
 */
public interface EntryFactory {
    /** @param previous the entry at {@code index - 1}, or the snapshot metadata if the log is empty */
    Entry create(Predecessor previous, long index, int term, Proposal proposal);

    Entry noop(Predecessor previous, long index, int term);

    /** Returns the {@link dev.balsa.raft.log.SnapshotMetadata#context} for a snapshot that ends at this entry. */
    byte[] snapshotContext(Entry entry);

    Entry configuration(Predecessor previous, long index, int term, Configuration configuration);
}
