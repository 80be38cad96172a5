package dev.balsa.client.admin;

import java.util.List;

/**
 * A backup or restore. Its progress can decrease when a step is repeated, and the totals are 0 until they are known.
 *
 * @param startTimeMs Unix time
 * @param phase the current step, for display
 * @param error why the job failed or, while it runs, why it is retrying; otherwise empty
 * @param warnings how the result differs from the original, or is about to
 * @param lost what the backup or restore lacks: up to 1,000 ranges, and 10 once another job has started
 * @param totalLost the number of such ranges, including those that are not listed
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
        List<String> warnings,
        List<LostRange> lost,
        int totalLost) {
    public BackupJob {
        warnings = List.copyOf(warnings);
        lost = List.copyOf(lost);
    }

    /** What a job does. */
    public enum Kind {
        BACKUP,
        RESTORE_CLUSTER,
        RESTORE_TOPIC,
        /** A restore that only checks, and changes nothing. */
        DRY_RUN,
        /** Reported by a newer broker. */
        UNKNOWN
    }

    /** Whether and how a job has ended. */
    public enum State {
        RUNNING,
        COMPLETE,
        /** Includes cancelled jobs. */
        FAILED,
        /** The job has ended with everything except the lost ranges. */
        PARTIAL,
        /** Reported by a newer broker. */
        UNKNOWN
    }
}
