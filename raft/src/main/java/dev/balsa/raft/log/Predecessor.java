package dev.balsa.raft.log;

/**
 * The predecessor of an entry: the previous entry, a placeholder if that is unreadable, or the snapshot at the log
 * start.
 */
public sealed interface Predecessor permits Entry, UnreadableEntry, SnapshotMetadata {
    EntryId id();
}
