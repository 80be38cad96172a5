package dev.balsa.broker.backup.partition;

import dev.balsa.broker.metadata.PartitionId;
import java.util.Optional;

/**
 * A local replica that is being built from a backup.
 *
 * @param totalBytes without tiered segments; 0 until it is known
 * @param delay present while the replica is retrying
 */
public record RestoreProgress(PartitionId id, long doneBytes, long totalBytes, Optional<Delay> delay) {
    /** The error of the latest attempt. */
    public record Delay(String message, Cause cause) {}

    /** The kind of an error. */
    public enum Cause {
        /** It may pass. */
        TRANSIENT,
        /** An object of the backup is missing, corrupt or malformed. */
        BACKUP,
        /** The replica would take disk space that other topics need. */
        SPACE
    }
}
