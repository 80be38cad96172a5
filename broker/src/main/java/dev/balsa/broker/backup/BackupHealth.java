package dev.balsa.broker.backup;

import dev.balsa.broker.cluster.health.BrokerReport;
import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.broker.tiering.TieringHealth;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reports the backups, restores and scrubs that the metadata log records. */
public record BackupHealth(ClusterClock clock) implements HealthCheck {
    static final String SCRUB_FAILED = "SCRUB_FAILED";
    private static final String BACKUP_OVERDUE = "BACKUP_OVERDUE";

    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        BackupState state = cluster.image().backups();
        var scrub = new ScrubFindings(state);
        var backups = new BackupFindings(state);
        List<Problem> problems = new ArrayList<>();
        scrub.lostRecords()
                .forEach(lost -> problems.add(Problem.error(TieringHealth.OBJECT_CORRUPT, Problem.CLUSTER, lost)));
        scrub.corruptBackups().ifPresent(message -> problems.add(warning("BACKUP_CORRUPT", message)));
        scrub.unrepaired().ifPresent(message -> problems.add(warning(SCRUB_FAILED, message)));
        scrub.repaired().ifPresent(message -> problems.add(warning("OBJECTS_REPAIRED", message)));
        backups.failure().ifPresent(message -> problems.add(warning("BACKUP_FAILED", message)));
        backups.unprotected().ifPresent(message -> problems.add(warning("BACKUP_UNPROTECTED", message)));
        checkSchedule(cluster, backups).ifPresent(problems::add);
        state.runningRestore().ifPresent(restore -> problems.add(running(restore.getJob())));
        return problems;
    }

    /** The active controller runs the schedule, so its configuration file counts unless the metadata overrides it. */
    private Optional<Problem> checkSchedule(Cluster cluster, BackupFindings backups) {
        BrokerReport controller = cluster.reports().get(cluster.controllerId());
        if (controller == null) {
            return Optional.empty();
        }
        String option = BackupKeys.INTERVAL_MS.name();
        String fromFile = controller.storeOptions().get(option);
        if ("0".equals(fromFile)) {
            return backups.omittedSchedule().map(message -> warning(BACKUP_OVERDUE, message));
        }
        String intervalMs = fromFile != null
                ? fromFile
                : cluster.image().configs(ConfigScope.CLUSTER).getOrDefault(option, "0");
        return backups.isOverdue(Long.parseLong(intervalMs), clock.now().estimateMs())
                ? Optional.of(warning(
                        BACKUP_OVERDUE,
                        "no backup has completed for two intervals of the schedule; see `balsa backup status`"))
                : Optional.empty();
    }

    /** The restore of one topic does not affect the clients of the others, so it is only a warning. */
    private static Problem running(BackupJob restore) {
        boolean isTopic = restore.getKind() == BackupJobKind.BACKUP_JOB_KIND_RESTORE_TOPIC;
        return new Problem(
                isTopic ? Problem.Severity.WARNING : Problem.Severity.ERROR,
                "RESTORE_RUNNING",
                Problem.CLUSTER,
                (isTopic ? "a topic" : "the cluster") + " is being restored from backup " + restore.getBackupId()
                        + " and serves no clients yet; see `balsa backup status`");
    }

    static Problem warning(String kind, String message) {
        return Problem.warning(kind, Problem.CLUSTER, message);
    }
}
