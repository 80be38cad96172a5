package dev.balsa.broker.backup;

import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.RestoreRequest;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.common.net.Backoff;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the job in the metadata log while this broker is the active controller. */
public final class JobSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(JobSupervisor.class);
    private static final long MIN_BACKOFF_MS = 100;
    private static final long MAX_BACKOFF_MS = 2_000;

    private record Active(RunningJob job, JobRunner runner) {}

    private final BackupDependencies broker;
    private final Function<RunningJob, JobRunner> restores;
    private volatile @Nullable Active active;
    private Future<?> rollback = CompletableFuture.completedFuture(null);

    public JobSupervisor(BackupDependencies broker, Function<RunningJob, JobRunner> restores) {
        this.broker = broker;
        this.restores = restores;
    }

    /** Call it periodically, on the control thread. */
    public void tick() {
        Active previous = active;
        if (previous != null) {
            if (previous.job.isActive()) {
                return;
            }
            active = null;
            previous.runner.stop();
            BackupJob job = previous.job.stored().getJob();
            switch (job.getState()) {
                case BACKUP_JOB_STATE_COMPLETE -> LOG.info("{} is complete", name(job));
                case BACKUP_JOB_STATE_PARTIAL ->
                    LOG.warn("{} has ended, but lacks {} ranges", name(job), job.getTotalLost());
                case BACKUP_JOB_STATE_FAILED -> LOG.warn("{} has failed: {}", name(job), job.getError());
                default -> LOG.info("{} is left to the next active controller", name(job));
            }
        }
        int term = broker.controller().leadingTerm();
        if (term != 0
                && rollback.isDone()
                && broker.metadata().image().backups().rollingBack().isPresent()) {
            rollback = broker.submit(new ControllerCommand.Restore(new RestoreRequest.RemoveSettings()));
        }
        Optional<StoredBackupJob> stored = broker.metadata().image().backups().running();
        if (term != 0 && stored.isPresent()) {
            var job = new RunningJob(
                    stored.get(), term, broker.controller(), broker.metadata(), broker.thread(), broker.clock());
            var started =
                    new Active(job, stored.get().hasRestore() ? restores.apply(job) : new BackupRunner(broker, job));
            active = started;
            LOG.info("{} is running", name(job.status()));
            run(started, 0);
        }
    }

    /** Adds what only the active controller's memory has. Thread-safe. */
    BackupJob withProgress(BackupJob stored) {
        Active current = active;
        BackupJob live = current == null ? stored : current.job.status();
        return stored.getState() == BackupJobState.BACKUP_JOB_STATE_RUNNING
                        && live.getJobId().equals(stored.getJobId())
                ? live
                : stored;
    }

    private void run(Active current, int failures) {
        if (!current.equals(active)) {
            return;
        }
        RunningJob job = current.job;
        var _ = broker.thread()
                .adopt(job.read().thenCompose(_ -> current.runner.run()))
                .whenComplete((_, thrown) -> {
                    tick();
                    if (thrown != null && job.isActive()) {
                        String cause = ObjectStoreFailures.of(thrown).message();
                        if (!cause.equals(job.status().getError())) {
                            LOG.info("{} is retrying: {}", name(job.status()), cause);
                        }
                        job.retrying(Optional.of(cause));
                    }
                    int failed = thrown == null ? 0 : failures + 1;
                    long nextMs = Backoff.exponential(MIN_BACKOFF_MS, MAX_BACKOFF_MS, failed + 1);
                    broker.thread().schedule(() -> run(current, failed), TimeUnit.MILLISECONDS.toNanos(nextMs));
                });
    }

    private static String name(BackupJob job) {
        return (job.getKind() == BackupJobKind.BACKUP_JOB_KIND_BACKUP ? "Backup " : "The restore of backup ")
                + job.getBackupId();
    }
}
