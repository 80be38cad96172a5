package dev.balsa.raft.runtime;

import dev.balsa.raft.core.TransferFailure;

/** Receives the result of {@link RaftGroup#transfer}. Exactly one method is called, on the group's event loop. */
public interface TransferCallback {
    /** TimeoutNow was sent and a higher term has begun. {@link GroupListener#onRoleChanged} reports its leader. */
    void onTransferred(int term);

    void onFailed(TransferFailure reason);
}
