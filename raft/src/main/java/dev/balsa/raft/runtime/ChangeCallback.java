package dev.balsa.raft.runtime;

import dev.balsa.raft.core.ChangeRejectReason;

/**
 * Receives the result of {@link RaftGroup#changeMembership}. Exactly one method is called, on the group's event loop.
 */
public interface ChangeCallback {
    /** The configuration was committed at this index. */
    void onCommitted(long index);

    /** Nothing was appended. */
    void onRejected(ChangeRejectReason reason);

    /**
     * The replica lost leadership, halted or stopped before the entry committed. The next leader may still commit it.
     */
    void onUnknownOutcome();
}
