package dev.balsa.raft.runtime;

import dev.balsa.raft.core.RejectReason;

/** Receives the result of {@link RaftGroup#readIndex}. Exactly one method is called, on the group's event loop. */
public interface ReadCallback {
    /** Once {@code index} is applied, the state includes every write committed before the request. */
    void onReady(long index);

    /** The read could not be confirmed. Retry on the current leader. */
    void onFailed(RejectReason reason);
}
