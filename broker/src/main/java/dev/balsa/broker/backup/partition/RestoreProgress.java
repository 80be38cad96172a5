package dev.balsa.broker.backup.partition;

import dev.balsa.broker.metadata.PartitionId;

/**
 * A local replica that is being built from a backup.
 *
 * @param totalBytes without tiered segments; 0 until it is known
 * @param error why it is retrying, or empty
 */
public record RestoreProgress(PartitionId id, long doneBytes, long totalBytes, String error, Cause cause) {
    /** The kind of an error. */
    public enum Cause {
        /** There is none, or it may pass. */
        TRANSIENT,
        /** An object of the backup is missing, corrupt or malformed. */
        BACKUP,
        /** The replica would take disk space that other topics need. */
        SPACE
    }
}
