package dev.balsa.raft.core;

/** A payload for the leader to append. Opaque to Raft and interpreted by the {@link EntryFactory}. */
public interface Proposal {
    /** The approximate size of the resulting entry, used to enforce limits before it is created. */
    int sizeBytes();

    /** Whether the entry will be of kind {@link dev.balsa.raft.log.EntryKind#DATA}, which a full disk rejects. */
    default boolean isData() {
        return true;
    }

    /** Whether the entry will be of kind {@link dev.balsa.raft.log.EntryKind#SHARE}. */
    default boolean isShare() {
        return false;
    }
}
