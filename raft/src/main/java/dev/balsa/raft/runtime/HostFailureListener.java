package dev.balsa.raft.runtime;

/** Notified once, on any thread, of a fatal host failure. The broker process must exit. */
@FunctionalInterface
public interface HostFailureListener {
    /** @param cause a description for the final log line */
    void onHostFailed(String cause);
}
