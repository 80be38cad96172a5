package dev.balsa.client.admin;

import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupCondition;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.DescribeBackupResponse;
import java.util.ArrayList;
import java.util.List;

/** Converts the messages of {@code backup.proto} to the client's records. */
final class BackupMessages {
    private BackupMessages() {}

    static BackupContents contents(DescribeBackupResponse message) {
        return new BackupContents(
                description(message.getBackup()),
                message.getTopicsList().stream().map(BackupMessages::topic).toList(),
                lost(message.getLostList()),
                new BackupContents.Protection(
                        message.getProtection().getUntilMs(),
                        message.getProtection().getUnknown(),
                        message.getProtection().getIncomplete()));
    }

    private static BackupContents.Topic topic(DescribeBackupResponse.Topic message) {
        List<BackupContents.Partition> partitions = new ArrayList<>();
        for (var partition : message.getPartitionsList()) {
            partitions.add(new BackupContents.Partition(
                    partitions.size(), partition.getStartOffset(), partition.getEndOffset(), partition.getSizeBytes()));
        }
        return new BackupContents.Topic(
                message.getName(), message.getReplicationFactor(), message.getConfigsMap(), partitions);
    }

    static ScrubStatus scrub(dev.balsa.proto.v1.ScrubStatus message) {
        return new ScrubStatus(
                message.getCompleted(),
                message.getReadTimeMs(),
                message.getCheckedObjects(),
                message.getCheckedBytes(),
                message.getError(),
                message.getCorruptionList(),
                message.getRepairedObjects());
    }

    private static List<LostRange> lost(List<dev.balsa.proto.v1.LostRange> messages) {
        return messages.stream()
                .map(range -> new LostRange(
                        range.getTopic(),
                        range.getPartition(),
                        range.getStartOffset(),
                        range.getEndOffset(),
                        range.getCause()))
                .toList();
    }

    static List<ObjectProblem> problems(List<dev.balsa.proto.v1.ObjectProblem> messages) {
        return messages.stream()
                .map(message -> new ObjectProblem(message.getKey(), message.getProblem(), message.getRecoverable()))
                .toList();
    }

    static BackupDescription description(Backup message) {
        return new BackupDescription(
                message.getBackupId(),
                message.getClusterId(),
                message.getCutTimeMs(),
                message.getScheduled(),
                message.getTopicCount(),
                message.getPartitionCount(),
                message.getSizeBytes(),
                message.getUploadedBytes(),
                message.getCommitHoldMs(),
                condition(message.getCondition()));
    }

    private static BackupDescription.Condition condition(BackupCondition condition) {
        return switch (condition) {
            case BACKUP_CONDITION_INTACT -> BackupDescription.Condition.INTACT;
            case BACKUP_CONDITION_CORRUPT -> BackupDescription.Condition.CORRUPT;
            case BACKUP_CONDITION_UNSPECIFIED, UNRECOGNIZED -> BackupDescription.Condition.UNCHECKED;
        };
    }

    static BackupJob job(dev.balsa.proto.v1.BackupJob message) {
        return new BackupJob(
                message.getJobId(),
                kind(message.getKind()),
                state(message.getState()),
                message.getBackupId(),
                message.getStartTimeMs(),
                message.getPhase(),
                message.getDoneBytes(),
                message.getTotalBytes(),
                message.getDonePartitions(),
                message.getTotalPartitions(),
                message.getError(),
                message.getWarningsList(),
                lost(message.getLostList()),
                message.getTotalLost());
    }

    private static BackupJob.Kind kind(BackupJobKind kind) {
        return switch (kind) {
            case BACKUP_JOB_KIND_BACKUP -> BackupJob.Kind.BACKUP;
            case BACKUP_JOB_KIND_RESTORE_CLUSTER -> BackupJob.Kind.RESTORE_CLUSTER;
            case BACKUP_JOB_KIND_RESTORE_TOPIC -> BackupJob.Kind.RESTORE_TOPIC;
            case BACKUP_JOB_KIND_DRY_RUN -> BackupJob.Kind.DRY_RUN;
            case BACKUP_JOB_KIND_UNSPECIFIED, UNRECOGNIZED -> BackupJob.Kind.UNKNOWN;
        };
    }

    private static BackupJob.State state(BackupJobState state) {
        return switch (state) {
            case BACKUP_JOB_STATE_RUNNING -> BackupJob.State.RUNNING;
            case BACKUP_JOB_STATE_COMPLETE -> BackupJob.State.COMPLETE;
            case BACKUP_JOB_STATE_FAILED -> BackupJob.State.FAILED;
            case BACKUP_JOB_STATE_PARTIAL -> BackupJob.State.PARTIAL;
            case BACKUP_JOB_STATE_UNSPECIFIED, UNRECOGNIZED -> BackupJob.State.UNKNOWN;
        };
    }
}
