package dev.balsa.broker.backup;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import org.junit.jupiter.api.Test;

class BackupFindingsTest {
    private static final long HOUR = 3_600_000;

    private BackupState state = BackupState.INITIAL;

    private BackupFindings after(long startMs, BackupJobState outcome, String error) throws FailureException {
        var job = StoredBackupJob.newBuilder();
        job.getJobBuilder()
                .setJobId("job-" + startMs)
                .setKind(BackupJobKind.BACKUP_JOB_KIND_BACKUP)
                .setStartTimeMs(startMs)
                .setState(outcome)
                .setError(error);
        state = state.started(job.build()).withScheduledAt(startMs);
        return new BackupFindings(state);
    }

    private boolean hasFailure(long startMs, BackupJobState outcome, String error) throws FailureException {
        return after(startMs, outcome, error).failure().isPresent();
    }

    @Test
    void failureLastsUntilABackupCompletes() throws FailureException {
        assertFalse(hasFailure(1, BackupJobState.BACKUP_JOB_STATE_FAILED, "cancelled"));
        assertTrue(hasFailure(2, BackupJobState.BACKUP_JOB_STATE_FAILED, "no space"));
        assertTrue(hasFailure(3, BackupJobState.BACKUP_JOB_STATE_FAILED, "cancelled"));
        assertFalse(hasFailure(4, BackupJobState.BACKUP_JOB_STATE_COMPLETE, ""));
        assertTrue(hasFailure(5, BackupJobState.BACKUP_JOB_STATE_FAILED, "no space"));
        assertTrue(hasFailure(6, BackupJobState.BACKUP_JOB_STATE_RUNNING, ""));
    }

    @Test
    void failedRestoreLastsUntilAnOperatorStartsAnotherJob() throws FailureException {
        var restore = StoredBackupJob.newBuilder();
        restore.getJobBuilder()
                .setJobId("restore")
                .setKind(BackupJobKind.BACKUP_JOB_KIND_RESTORE_CLUSTER)
                .setState(BackupJobState.BACKUP_JOB_STATE_FAILED);
        state = state.started(restore.build())
                .started(StoredBackupJob.newBuilder().setScheduled(true).build());

        assertTrue(new BackupFindings(state).failure().isPresent());
        assertFalse(hasFailure(1, BackupJobState.BACKUP_JOB_STATE_COMPLETE, ""));
    }

    @Test
    void onlyACompleteBackupPostponesTheDeadline() throws FailureException {
        assertFalse(new BackupFindings(state).isOverdue(HOUR, 100 * HOUR));
        assertFalse(after(HOUR, BackupJobState.BACKUP_JOB_STATE_FAILED, "").isOverdue(HOUR, 3 * HOUR));
        assertTrue(after(4 * HOUR, BackupJobState.BACKUP_JOB_STATE_FAILED, "").isOverdue(HOUR, 4 * HOUR));

        var manifest = BackupManifest.newBuilder();
        manifest.getBackupBuilder().setCutTimeMs(5 * HOUR);
        var health = new BackupFindings(state.withBackup(manifest.build()));
        assertFalse(health.isOverdue(HOUR, 7 * HOUR));
        assertTrue(health.isOverdue(HOUR, 8 * HOUR));
        assertFalse(health.isOverdue(0, 8 * HOUR));
        assertFalse(health.isOverdue(Long.MAX_VALUE, 8 * HOUR));
    }
}
