package dev.balsa.raft.core;

import dev.balsa.raft.log.EntryKind;

/** A payload for the leader to append. Opaque to Raft and interpreted by the {@link EntryFactory}. */
public interface Proposal {
    /** The approximate size of the resulting entry, used to enforce limits before it is created. */
    int sizeBytes();

    /** The priority of the resulting entry. */
    default EntryKind.Priority priority() {
        return EntryKind.Priority.DATA;
    }
}
