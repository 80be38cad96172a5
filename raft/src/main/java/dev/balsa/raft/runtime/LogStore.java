package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.List;

/** The logs of all groups of a broker, and the journals through which they are written. */
public interface LogStore extends AutoCloseable {
    /** Groups recovered at startup, metadata group first. */
    List<GroupLog> groups();

    /**
     * Creates replicas durably, returning any that already exist with the same descriptor. Blocking; do not call on an
     * event loop.
     */
    List<GroupLog> create(List<GroupDescriptor> descriptors) throws IOException;

    /**
     * Durably deletes a group and its files. Writes to it must have stopped. Blocking; do not call on an event loop.
     */
    void drop(RaftGroupId group) throws IOException;

    /** A fixed, non-empty list. */
    List<LogJournal> journals();

    /** The log's journal, which never changes. Thread-safe; called for every write. */
    LogJournal journalOf(GroupLog log);

    /** Waits for submitted writes, syncs them and stops the threads. */
    @Override
    void close() throws IOException;
}
