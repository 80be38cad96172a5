package dev.balsa.client.admin;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The backup jobs, schedule and scrub of a cluster.
 *
 * @param storeUrl empty if the cluster has no object store
 * @param intervalMs the time between scheduled backups; 0 without a schedule
 * @param keep the number of scheduled backups that are kept
 * @param latest this cluster's newest backup; null if it has none
 * @param jobs the most recent ones, newest first; at most one is running
 */
public record BackupStatus(
        String storeUrl,
        long intervalMs,
        int keep,
        @Nullable BackupDescription latest,
        List<BackupJob> jobs,
        ScrubStatus scrub) {
    public BackupStatus {
        jobs = List.copyOf(jobs);
    }

    /** Returns the job with this id, unless newer jobs have displaced it. */
    public Optional<BackupJob> job(String jobId) {
        return jobs.stream().filter(job -> job.jobId().equals(jobId)).findFirst();
    }
}
