package dev.balsa.client.admin;

import java.util.List;

/**
 * A backup or restore. Its progress can decrease when a step is repeated, and the totals are 0 until they are known.
 *
 * @param startTimeMs Unix time
 * @param phase the current step, for display
 * @param error why the job failed or, while it runs, why it is retrying; otherwise empty
 * @param warnings how the result differs from the original, or is about to
 */
public record BackupJob(
        String jobId,
        Kind kind,
        State state,
        String backupId,
        long startTimeMs,
        String phase,
        long doneBytes,
        long totalBytes,
        int donePartitions,
        int totalPartitions,
        String error,
        List<String> warnings) {
    public BackupJob {
        warnings = List.copyOf(warnings);
    }

    /** What a job does. */
    public enum Kind {
        BACKUP,
        RESTORE_CLUSTER,
        RESTORE_TOPIC,
        /** Reported by a newer broker. */
        UNKNOWN
    }

    /** Whether and how a job has ended. */
    public enum State {
        RUNNING,
        COMPLETE,
        /** Includes cancelled jobs. */
        FAILED,
        /** Reported by a newer broker. */
        UNKNOWN
    }
}
