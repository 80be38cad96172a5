package dev.balsa.client.admin;

/**
 * A backup whose upload has finished.
 *
 * @param clusterId the cluster that took it
 * @param cutTimeMs Unix time; the backup has every write that was acknowledged with {@code acks=all} before it
 * @param scheduled whether the schedule took it; only such backups are deleted automatically
 * @param sizeBytes of all objects that it needs, including those that it shares
 * @param uploadedBytes the part of its size that this backup uploaded
 * @param commitHoldMs for how long it delayed the commits of transactions
 */
public record BackupDescription(
        String backupId,
        String clusterId,
        long cutTimeMs,
        boolean scheduled,
        int topicCount,
        int partitionCount,
        long sizeBytes,
        long uploadedBytes,
        int commitHoldMs,
        Condition condition) {

    /** What the cluster knows about the objects of a backup. */
    public enum Condition {
        /** The scrub knows of no loss. */
        INTACT,
        /** Objects are lost that cannot be rebuilt, so only a partial restore can succeed. */
        CORRUPT,
        /** The backup is another cluster's or in another store. */
        UNCHECKED
    }
}
