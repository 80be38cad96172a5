package dev.balsa.raft.runtime;

import java.util.List;

/** Receives transport events, on any thread. */
public interface PeerListener {
    void onMessages(List<GroupMessage> messages);

    /**
     * Like {@link #onMessages(List)}, and runs {@code onProcessed} once, on any thread, when the messages have left the
     * queue. The transport reads more only then, which applies backpressure to a fast peer.
     */
    default void onMessages(List<GroupMessage> messages, Runnable onProcessed) {
        onMessages(messages);
        onProcessed.run();
    }

    /** Messages to this broker were dropped or may be lost; windows must be released. */
    void onUnreachable(int brokerId);

    /** The connection was refused or reset, so the broker is probably down. */
    void onConnectionRefused(int brokerId);
}
