package dev.balsa.cli.backup;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BackupDescription;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BackupStatus;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Follows a backup, restore or dry run to its end, and prints each of its warnings once. */
final class JobWatcher {
    private final StatusPoller poller;
    private final Set<String> printedWarnings = new HashSet<>();
    private BackupJob job;
    private @Nullable BackupDescription latest;

    JobWatcher(Supplier<BackupStatus> cluster, BackupJob job) {
        this.poller = new StatusPoller(cluster);
        this.job = job;
    }

    /** Like {@link #await}, and prints the outcome. */
    void follow(Waiting waiting, Terminal terminal) {
        String name = BackupView.name(job);
        if (!await(waiting, terminal)) {
            terminal.result(job, name + " has started");
        } else if (job.kind() == BackupJob.Kind.DRY_RUN) {
            terminal.result(job, name + " has passed; nothing was restored");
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
     * @throws CommandFailure if the job fails or is partial, after printing what it lacks; or if the wait times out
     */
    boolean await(Waiting waiting, Terminal terminal) {
        printWarnings(terminal);
        boolean hasEnded = waiting.until(() -> poll(terminal), this::progress, terminal);
        if (job.state() == BackupJob.State.FAILED || job.state() == BackupJob.State.PARTIAL) {
            if (job.totalLost() > 0) {
                terminal.result(job, BackupView.lost(job.lost(), job.totalLost()));
            }
            throw job.state() == BackupJob.State.FAILED ? failed() : partial();
        }
        return hasEnded;
    }

    private CommandFailure failed() {
        return new CommandFailure(
                ExitCode.FAILED,
                BackupView.name(job) + " has failed: " + job.error(),
                "again after correcting the cause; balsa cluster health may show it");
    }

    private CommandFailure partial() {
        String name = BackupView.name(job);
        String ranges = BackupView.lostCount(job);
        return switch (job.kind()) {
            case BACKUP ->
                new CommandFailure(
                        ExitCode.PARTIAL,
                        name + " is partial: it has everything except " + ranges,
                        "balsa cluster health, which shows the remedy for the lost records");
            case DRY_RUN ->
                new CommandFailure(
                        ExitCode.PARTIAL,
                        name + " has found " + ranges + ", so the restore would be partial; nothing was restored",
                        "another backup, or the same command without --dry-run to restore what survives");
            case RESTORE_CLUSTER, RESTORE_TOPIC, UNKNOWN ->
                new CommandFailure(
                        ExitCode.PARTIAL,
                        name + " is partial: it has restored everything except " + ranges,
                        "another backup or a copy of the store for the lost records");
        };
    }

    private boolean poll(Terminal terminal) {
        poller.poll().ifPresent(status -> {
            job = status.job(job.jobId())
                    .orElseThrow(() -> new CommandFailure(
                            ExitCode.NOT_FOUND,
                            "the cluster no longer lists the " + BackupView.name(job),
                            BackupView.STATUS_COMMAND + ", and balsa backup list"));
            latest = status.latest();
        });
        printWarnings(terminal);
        return job.state() != BackupJob.State.RUNNING && job.state() != BackupJob.State.UNKNOWN;
    }

    private void printWarnings(Terminal terminal) {
        for (String warning : job.warnings()) {
            if (printedWarnings.add(warning)) {
                terminal.progress("warning: " + warning);
            }
        }
    }

    private String progress() {
        return BackupView.name(job) + ": " + poller.outageOr(BackupView.progress(job));
    }
}
