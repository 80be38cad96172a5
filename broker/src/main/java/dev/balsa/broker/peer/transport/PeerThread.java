package dev.balsa.broker.peer.transport;

/** The thread to which a Raft connection is confined. */
public interface PeerThread {
    /** Runs the task after those that are queued, and never inline. Has no effect once the thread has stopped. */
    void execute(Runnable task);

    /** Like {@link #execute}, but the thread first reads its sockets. */
    default void executeAfterPoll(Runnable task) {
        execute(task);
    }

    /** Whether the caller runs on this thread. */
    boolean isCurrent();
}
