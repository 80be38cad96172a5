package dev.balsa.raft.runtime;

import dev.balsa.raft.log.SnapshotMetadata;

/**
 * Receives storage events for one {@link LogWriter}. Called on storage threads, so implementations should only enqueue.
 */
public interface WriterListener {
    /** Everything up to this ticket is durable. */
    void onDurable(long ticket);

    /** The {@linkplain LogWriter#tryCopy copied} entries up to the index and the log's earlier writes are durable. */
    default void onCopied(GroupLog log, long index) {}

    /** The log's unfinished copies must be appended instead. */
    default void onCopyFailed(GroupLog log) {}

    /** The group's entries up to the index are stored in segments. */
    void onStored(GroupLog log, long index);

    /** Stored entries up to the snapshot index have been durably deleted. */
    default void onLogStartAdvanced(GroupLog log, SnapshotMetadata snapshot) {}

    /** The data directory has failed permanently. No further write will become durable. */
    void onFailed(String cause);
}
