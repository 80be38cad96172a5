package dev.balsa.broker.cluster.health;

import dev.balsa.broker.backup.BackupFindings;
import dev.balsa.broker.backup.ScrubFindings;
import dev.balsa.broker.cluster.health.ClusterHealth.Kind;
import dev.balsa.broker.cluster.health.ClusterHealth.Problem;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.metadata.BackupSchedule;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The part of a health verdict that concerns tiered storage and backups. Whatever keeps clients from reading records
 * is a problem; the rest are warnings.
 */
final class ObjectStoreFindings {
    private static final Duration MAX_UPLOAD_LAG = Duration.ofMinutes(10);

    private final List<Problem> problems = new ArrayList<>();
    private final List<Problem> warnings = new ArrayList<>();

    /** @param controllerId the active controller, whose options decide the schedule */
    ObjectStoreFindings(
            MetadataImage image,
            SortedMap<Integer, BrokerReport> reports,
            int controllerId,
            List<PartitionHealth> partitions) {
        BackupState backups = image.backups();
        reports.forEach(this::addBroker);
        addOptions(reports);
        addScrub(new ScrubFindings(backups));
        if (image.isStoreFrozen()) {
            warn(Kind.STORE_FROZEN, DynamicOptions.FROZEN_MESSAGE);
        }
        addUploads(partitions);
        new BackupFindings(backups).failure().ifPresent(message -> warn(Kind.BACKUP_FAILED, message));
        new BackupFindings(backups).unprotected().ifPresent(message -> warn(Kind.BACKUP_UNPROTECTED, message));
        BrokerReport controller = reports.get(controllerId);
        if (controller != null && controller.store().isBackupOverdue()) {
            warn(
                    Kind.BACKUP_OVERDUE,
                    "no backup has completed for two intervals of the schedule; see `balsa backup status`");
        }
        if (controller != null && "0".equals(controller.store().options().get(BrokerKeys.BACKUP_INTERVAL_MS.name()))) {
            addOmittedSchedule(backups);
        }
        backups.runningRestore().map(StoredBackupJob::getJob).ifPresent(this::addRestore);
    }

    List<Problem> problems() {
        return problems;
    }

    List<Problem> warnings() {
        return warnings;
    }

    private void addBroker(int id, BrokerReport report) {
        BrokerReport.Store store = report.store();
        if (!store.failure().isEmpty()) {
            boolean readsFail = !store.readsWork()
                    && report.replicas().values().stream()
                            .anyMatch(replica -> replica.tiering().remoteSegments() > 0
                                    && replica.tiering().localStartOffset() > replica.logStartOffset());
            (readsFail ? problems : warnings)
                    .add(new Problem(
                            Kind.OBJECT_STORE_UNAVAILABLE,
                            id,
                            "broker " + id + " cannot use the object store, so "
                                    + (readsFail ? "reads of tiered records fail: " : "uploads and backups fail: ")
                                    + store.failure()));
        } else if (!store.collectorFailure().isEmpty()) {
            warn(Kind.OBJECTS_NOT_DELETED, store.collectorFailure());
        }
        if (store.failure().isEmpty() && !store.scrubFailure().isEmpty()) {
            warn(Kind.SCRUB_FAILED, store.scrubFailure());
        }
        if (store.corruptReplicas() > 0) {
            problems.add(new Problem(
                    Kind.OBJECT_CORRUPT,
                    id,
                    "broker " + id + " cannot read all tiered records of " + store.corruptReplicas()
                            + " partitions; the first error is: " + store.corruptObject()));
        }
    }

    private void addOptions(SortedMap<Integer, BrokerReport> reports) {
        Map<String, Map<String, List<Integer>>> nodesByValue = new TreeMap<>();
        reports.forEach((id, report) -> report.store()
                .options()
                .forEach((name, value) -> nodesByValue
                        .computeIfAbsent(name, _ -> new TreeMap<>())
                        .computeIfAbsent(value, _ -> new ArrayList<>())
                        .add(id)));
        nodesByValue.forEach((name, values) -> {
            if (values.size() > 1) {
                warn(
                        Kind.STORE_OPTIONS_DIFFER,
                        name + " differs between the nodes ("
                                + values.entrySet().stream()
                                        .map(value -> "'" + value.getKey() + "' on " + value.getValue())
                                        .collect(Collectors.joining(", "))
                                + "); set the same value on all, and restart them");
            }
        });
    }

    private void addScrub(ScrubFindings scrub) {
        scrub.lostRecords().forEach(lost -> problems.add(new Problem(Kind.OBJECT_CORRUPT, BrokerReport.UNKNOWN, lost)));
        scrub.damagedBackups().ifPresent(message -> warn(Kind.BACKUP_DAMAGED, message));
        scrub.unrepaired().ifPresent(message -> warn(Kind.SCRUB_FAILED, message));
        scrub.repaired().ifPresent(message -> warn(Kind.OBJECTS_REPAIRED, message));
    }

    /** Call it only if no schedule is set, not even to 0. */
    private void addOmittedSchedule(BackupState backups) {
        backups.jobs().stream()
                .filter(job -> job.getJob().getKind() == BackupJobKind.BACKUP_JOB_KIND_RESTORE_CLUSTER)
                .limit(1)
                .filter(job -> !job.getOmittedSchedule().isEmpty()
                        && (job.getJob().getState() == BackupJobState.BACKUP_JOB_STATE_COMPLETE
                                || job.getJob().getState() == BackupJobState.BACKUP_JOB_STATE_PARTIAL))
                .forEach(job -> warn(Kind.BACKUP_OVERDUE, BackupSchedule.omitted(job.getOmittedSchedule())));
    }

    private void addUploads(List<PartitionHealth> partitions) {
        List<PartitionHealth> lagging = partitions.stream()
                .filter(partition -> partition.tiering().uploadLagMs() > MAX_UPLOAD_LAG.toMillis()
                        || !partition.tiering().error().isEmpty())
                .toList();
        if (lagging.isEmpty()) {
            return;
        }
        long bytes = lagging.stream()
                .mapToLong(partition -> partition.tiering().uploadLagBytes())
                .sum();
        String cause = lagging.stream()
                .map(partition -> partition.tiering().error())
                .filter(error -> !error.isEmpty())
                .findFirst()
                .orElse("uploads are more than " + MAX_UPLOAD_LAG.toMinutes()
                        + " min behind; check the bandwidth to the object store");
        warn(
                Kind.UPLOAD_LAG,
                "segments of "
                        + ProblemList.names(
                                lagging.stream().map(PartitionHealth::id).toList()) + " stay on the local disks ("
                        + (bytes >> 20) + " MiB to upload): " + cause);
    }

    /** The restore of one topic takes nothing from the clients of the others. */
    private void addRestore(BackupJob job) {
        boolean isTopic = job.getKind() == BackupJobKind.BACKUP_JOB_KIND_RESTORE_TOPIC;
        (isTopic ? warnings : problems)
                .add(new Problem(
                        Kind.RESTORE_RUNNING,
                        BrokerReport.UNKNOWN,
                        (isTopic ? "a topic" : "the cluster") + " is being restored from backup " + job.getBackupId()
                                + " and serves no clients yet; see `balsa backup status`"));
    }

    private void warn(Kind kind, String message) {
        warnings.add(new Problem(kind, BrokerReport.UNKNOWN, message));
    }
}
