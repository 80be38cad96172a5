package dev.balsa.cli.backup;

import dev.balsa.cli.Table;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.BackupDescription;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BackupStatus;
import dev.balsa.client.admin.LostRange;
import dev.balsa.client.admin.ObjectProblem;
import dev.balsa.client.admin.ScrubStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Describes backups and their jobs as text. */
final class BackupView {
    static final String STATUS_COMMAND = "balsa backup status";

    private BackupView() {}

    static List<String> status(BackupStatus status) {
        BackupDescription latest = status.latest();
        List<String> lines = new ArrayList<>(List.of(
                "object store: " + (status.storeUrl().isEmpty() ? "none; set object.store.url" : status.storeUrl()),
                schedule(status),
                "newest backup: "
                        + (latest == null
                                ? "none"
                                : latest.backupId() + ", " + contents(latest) + ", " + condition(latest))));
        if (!status.storeUrl().isEmpty()) {
            lines.addAll(scrub(status.scrub()));
        }
        if (!status.jobs().isEmpty()) {
            Table table = new Table("STARTED", "JOB", "BACKUP", "STATE", "DETAIL");
            for (BackupJob job : status.jobs()) {
                table.row(time(job.startTimeMs()), job.kind(), job.backupId(), job.state(), detail(job));
            }
            lines.addAll(table.lines());
        }
        return lines;
    }

    private static String detail(BackupJob job) {
        return switch (job.state()) {
            case RUNNING -> progress(job);
            case PARTIAL -> lostCount(job);
            case COMPLETE -> job.kind() == BackupJob.Kind.DRY_RUN ? "nothing was restored" : "";
            case FAILED, UNKNOWN -> job.error();
        };
    }

    private static List<String> scrub(ScrubStatus scrub) {
        boolean isRunning = scrub.checkedObjects() > 0 || !scrub.error().isEmpty();
        List<String> lines = new ArrayList<>();
        lines.add("scrub: "
                + (scrub.readTimeMs() == 0
                        ? "has not read all objects yet"
                        : "last read all objects at " + time(scrub.readTimeMs()))
                + (isRunning ? "; running, " + progress(scrub) : ""));
        lines.addAll(findings(scrub));
        return lines;
    }

    static List<String> findings(ScrubStatus scrub) {
        List<String> lines = new ArrayList<>();
        if (scrub.repairedObjects() > 0) {
            lines.add("repaired recently: " + scrub.repairedObjects() + " objects");
        }
        scrub.corruption().forEach(problem -> lines.add("corruption: " + problem));
        return lines;
    }

    static String lostCount(BackupJob job) {
        return job.totalLost() + (job.totalLost() == 1 ? " lost range" : " lost ranges");
    }

    /** @param total includes the ranges that are not listed */
    static List<String> lost(List<LostRange> ranges, int total) {
        List<String> lines = new ArrayList<>();
        ranges.forEach(range -> lines.add("lost: " + place(range) + range.cause()));
        if (total > ranges.size()) {
            lines.add("lost: " + (total - ranges.size()) + " more, which the log of the active controller lists");
        }
        return lines;
    }

    private static String place(LostRange range) {
        if (range.topic().isEmpty()) {
            return "";
        }
        String offsets = range.endOffset() > range.startOffset()
                ? ", offsets " + range.startOffset() + " to " + (range.endOffset() - 1)
                : "";
        return "topic " + range.topic() + ", partition " + range.partition() + offsets + ": ";
    }

    static String condition(BackupDescription backup) {
        return backup.condition().name().toLowerCase(Locale.ROOT);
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
        return switch (job.kind()) {
            case BACKUP -> "backup " + job.backupId();
            case DRY_RUN -> "dry run of " + job.backupId();
            case RESTORE_CLUSTER, RESTORE_TOPIC, UNKNOWN -> "restore of " + job.backupId();
        };
    }

    static String progress(BackupJob job) {
        StringBuilder text = new StringBuilder(job.phase());
        if (job.totalPartitions() > 0) {
            text.append(", " + job.donePartitions() + " of " + job.totalPartitions() + " partitions");
        }
        if (job.totalBytes() > 0) {
            text.append(", " + Units.printBytes(job.doneBytes()) + " of " + Units.printBytes(job.totalBytes()));
        }
        return text + retrying(job.error());
    }

    static String progress(ScrubStatus scrub) {
        return "checked " + scrub.checkedObjects() + " objects, " + Units.printBytes(scrub.checkedBytes())
                + retrying(scrub.error());
    }

    private static String retrying(String error) {
        return error.isEmpty() ? "" : "; retrying: " + error;
    }

    static String problem(ObjectProblem problem) {
        return problem.problem().contains(problem.key()) ? problem.problem() : problem.key() + ": " + problem.problem();
    }

    static Instant time(long unixMs) {
        return Instant.ofEpochSecond(unixMs / 1_000);
    }
}
