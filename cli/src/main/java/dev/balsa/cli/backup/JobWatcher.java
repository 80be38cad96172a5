package dev.balsa.cli.backup;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Waiting;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BackupDescription;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BackupStatus;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Follows a backup or restore to its end. The job outlasts an outage of the cluster, so the watcher does too. */
final class JobWatcher {
    private final Supplier<BackupStatus> cluster;
    private BackupJob job;
    private @Nullable BackupDescription latest;
    private String outage = "";

    JobWatcher(Supplier<BackupStatus> cluster, BackupJob job) {
        this.cluster = cluster;
        this.job = job;
    }

    /** Like {@link #await}, and prints the outcome. */
    void follow(Waiting waiting, Terminal terminal) {
        String name = BackupView.name(job);
        if (!await(waiting, terminal)) {
            terminal.result(job, name + " has started");
        } else if (job.kind() == BackupJob.Kind.BACKUP
                && latest != null
                && latest.backupId().equals(job.backupId())) {
            terminal.result(Json.object(job, latest), name + " is complete: " + BackupView.contents(latest));
        } else {
            terminal.result(job, name + " is complete");
        }
    }

    /**
     * @return false if the user chose not to wait
     * @throws CommandFailure if the job fails, or the wait times out
     */
    boolean await(Waiting waiting, Terminal terminal) {
        boolean hasEnded = waiting.until(this::poll, this::progress, terminal);
        if (job.state() == BackupJob.State.FAILED) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    BackupView.name(job) + " has failed: " + job.error(),
                    "again after correcting the cause; balsa cluster health may show it");
        }
        // Those of a restore are known, and printed, at its start.
        if (job.kind() == BackupJob.Kind.BACKUP) {
            job.warnings().forEach(warning -> terminal.progress("warning: " + warning));
        }
        return hasEnded;
    }

    private boolean poll() {
        try {
            BackupStatus status = cluster.get();
            job = status.job(job.jobId())
                    .orElseThrow(() -> new CommandFailure(
                            ExitCode.NOT_FOUND,
                            "the cluster no longer lists the " + BackupView.name(job),
                            BackupView.STATUS_COMMAND + ", and balsa backup list"));
            latest = status.latest();
            outage = "";
        } catch (BalsaException e) {
            if (!e.isRetriable()) {
                throw e;
            }
            outage = "waiting for the cluster: " + e.getMessage();
        }
        return job.state() == BackupJob.State.COMPLETE || job.state() == BackupJob.State.FAILED;
    }

    private String progress() {
        return BackupView.name(job) + ": " + (outage.isEmpty() ? BackupView.progress(job) : outage);
    }
}
