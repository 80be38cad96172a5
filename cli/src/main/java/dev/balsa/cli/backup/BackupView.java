package dev.balsa.cli.backup;

import dev.balsa.cli.Table;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.BackupDescription;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BackupStatus;
import dev.balsa.client.admin.ObjectProblem;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Describes backups and their jobs as text. */
final class BackupView {
    static final String STATUS_COMMAND = "balsa backup status";

    private BackupView() {}

    static List<String> status(BackupStatus status) {
        BackupDescription latest = status.latest();
        List<String> lines = new ArrayList<>(List.of(
                "object store: " + (status.storeUrl().isEmpty() ? "none; set object.store.url" : status.storeUrl()),
                schedule(status),
                "newest backup: " + (latest == null ? "none" : latest.backupId() + ", " + contents(latest))));
        if (!status.jobs().isEmpty()) {
            Table table = new Table("STARTED", "JOB", "BACKUP", "STATE", "DETAIL");
            for (BackupJob job : status.jobs()) {
                table.row(
                        time(job.startTimeMs()),
                        job.kind(),
                        job.backupId(),
                        job.state(),
                        job.state() == BackupJob.State.RUNNING ? progress(job) : job.error());
            }
            lines.addAll(table.lines());
        }
        return lines;
    }

    static String schedule(BackupStatus status) {
        return "schedule: "
                + (status.intervalMs() == 0
                        ? "none"
                        : "every " + Units.printMs(status.intervalMs()) + ", keeping " + status.keep());
    }

    static String contents(BackupDescription backup) {
        return backup.topicCount() + " topics, " + Units.printBytes(backup.sizeBytes()) + " ("
                + Units.printBytes(backup.uploadedBytes()) + " uploaded)";
    }

    static String name(BackupJob job) {
        return (job.kind() == BackupJob.Kind.BACKUP ? "backup " : "restore of ") + job.backupId();
    }

    static String progress(BackupJob job) {
        StringBuilder text = new StringBuilder(job.phase());
        if (job.totalPartitions() > 0) {
            text.append(", " + job.donePartitions() + " of " + job.totalPartitions() + " partitions");
        }
        if (job.totalBytes() > 0) {
            text.append(", " + Units.printBytes(job.doneBytes()) + " of " + Units.printBytes(job.totalBytes()));
        }
        return text + (job.error().isEmpty() ? "" : "; retrying: " + job.error());
    }

    static String problem(ObjectProblem problem) {
        return problem.problem().contains(problem.key()) ? problem.problem() : problem.key() + ": " + problem.problem();
    }

    static Instant time(long unixMs) {
        return Instant.ofEpochSecond(unixMs / 1_000);
    }
}
