package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.DescribeBackupResponse;
import dev.balsa.proto.v1.GetBackupStatusResponse;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.ListBackupsResponse;
import dev.balsa.proto.v1.LostRange;
import dev.balsa.proto.v1.ScrubStatus;
import dev.balsa.proto.v1.VerifyBackupResponse;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An operator's backups and restores. Calls go to a running broker, and retry during an election. */
record BackupCalls(ScriptedCluster cluster) {
    BackupJob create(String fields) {
        return call(BackupServiceGrpc.getCreateBackupMethod(), newRequestId() + fields)
                .getJob();
    }

    /** Takes a backup, and waits until it is complete. */
    Backup backUp() {
        return finish(create(""));
    }

    Backup finish(BackupJob job) {
        var _ = complete(job);
        Backup latest = status().getLatest();
        assertEquals(job.getBackupId(), latest.getBackupId());
        return latest;
    }

    BackupJob restore(Backup backup, String fields) {
        return call(BackupServiceGrpc.getRestoreBackupMethod(), newRequestId() + id(backup.getBackupId()) + fields)
                .getJob();
    }

    BackupJob cancelRestore() {
        return call(BackupServiceGrpc.getCancelRestoreMethod(), "").getJob();
    }

    /** Waits for the end of the job, which must succeed. */
    BackupJob complete(BackupJob job) {
        BackupJob ended = awaitEnd(job);
        assertEquals(BackupJobState.BACKUP_JOB_STATE_COMPLETE, ended.getState(), ended::toString);
        return ended;
    }

    BackupJob awaitEnd(BackupJob job) {
        return await(job, current -> current.getState() != BackupJobState.BACKUP_JOB_STATE_RUNNING);
    }

    BackupJob await(BackupJob job, Predicate<BackupJob> condition) {
        return cluster.retry(() -> {
            BackupJob current = current(job);
            assertTrue(condition.test(current), current::toString);
            return current;
        });
    }

    /** Returns the state of the job, which must be the newest one. */
    BackupJob current(BackupJob job) {
        BackupJob newest = status().getJobs(0);
        assertEquals(job.getJobId(), newest.getJobId());
        return newest;
    }

    GetBackupStatusResponse status() {
        return call(BackupServiceGrpc.getGetBackupStatusMethod(), "");
    }

    ListBackupsResponse list() {
        return call(BackupServiceGrpc.getListBackupsMethod(), "");
    }

    DescribeBackupResponse describe(Backup backup) {
        return call(BackupServiceGrpc.getDescribeBackupMethod(), id(backup.getBackupId()));
    }

    /** Runs a scrub that downloads every object, and returns its result. */
    ScrubStatus scrub() {
        long number = call(BackupServiceGrpc.getScrubStoreMethod(), "").getNumber();
        return cluster.retry(() -> {
            ScrubStatus status = status().getScrub();
            assertEquals(number, status.getCompleted(), status::toString);
            return status;
        });
    }

    /** Returns the messages of the problems and warnings of this kind. */
    String health(String kind) {
        GetClusterResponse health = cluster.via(cluster.running().getFirst()).health();
        return Stream.concat(health.getProblemsList().stream(), health.getWarningsList().stream())
                .filter(finding -> finding.getKind().equals(kind))
                .map(ClusterProblem::getMessage)
                .collect(Collectors.joining("\n"));
    }

    void awaitHealth(String kind, String part) {
        cluster.eventually(() -> {
            String message = health(kind);
            assertTrue(part.isEmpty() ? message.isEmpty() : message.contains(part), kind + ": " + message);
        });
    }

    /** Returns each range as {@code TOPIC START-END}. */
    static List<String> ranges(List<LostRange> lost) {
        return lost.stream()
                .map(range -> range.getTopic() + " " + range.getStartOffset() + "-" + range.getEndOffset())
                .toList();
    }

    void delete(String backupId) {
        var _ = call(BackupServiceGrpc.getDeleteBackupMethod(), id(backupId));
    }

    /** Returns the last page of a verification through this broker, with the problems of all pages. */
    VerifyBackupResponse verify(int via, Backup backup) {
        VerifyBackupResponse page = VerifyBackupResponse.getDefaultInstance();
        do {
            String request = id(backup.getBackupId()) + "page_token: '" + page.getNextPageToken() + "'";
            page = new TextCalls(cluster, via)
                    .call(BackupServiceGrpc.getVerifyBackupMethod(), request).toBuilder()
                            .addAllProblems(page.getProblemsList())
                            .build();
        } while (!page.getNextPageToken().isEmpty());
        return page;
    }

    private String newRequestId() {
        return "request_id: 'at-" + cluster.elapsed().toNanos() + "' ";
    }

    private static String id(String backupId) {
        return "backup_id: '" + backupId + "' ";
    }

    private <R> R call(MethodDescriptor<?, R> method, String text) {
        return TextCalls.of(cluster).call(method, text);
    }
}
