package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.metadata.PartitionId;

/**
 * A local replica that is being built from a backup.
 *
 * @param totalBytes without tiered segments; 0 until it is known
 * @param error why it is retrying, or empty
 * @param isPermanent whether the error is a missing, corrupt or malformed object of the backup
 */
public record RestoreProgress(PartitionId id, long doneBytes, long totalBytes, String error, boolean isPermanent) {}
