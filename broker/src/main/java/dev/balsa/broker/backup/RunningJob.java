package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.controller.CommandReply;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * A {@link JobRunner}'s access to its job. Commands and reads fail once the job or the controller's term has ended.
 * Thread-safe; futures complete on the control thread.
 */
public final class RunningJob {
    static final Duration MAX_STALL = Duration.ofMinutes(5);

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int MAX_ERROR_CHARS = 1_000;

    private final StoredBackupJob initial;
    private final int term;
    private final Controller controller;
    private final MetadataSource metadata;
    private final ControlThread thread;
    private final MonotonicClock clock;
    private final BackupJob.Builder status;
    private long mostBytes;
    private int mostPartitions;
    private long progressedNanos;

    RunningJob(
            StoredBackupJob initial,
            int term,
            Controller controller,
            MetadataSource metadata,
            ControlThread thread,
            MonotonicClock clock) {
        this.initial = initial;
        this.term = term;
        this.controller = controller;
        this.metadata = metadata;
        this.thread = thread;
        this.clock = clock;
        this.status = initial.getJob().toBuilder();
        this.progressedNanos = clock.nanos();
    }

    /** The committed state. A command that has timed out may still change it. */
    public StoredBackupJob stored() {
        return metadata.image().backups().job(initial.getJob().getJobId()).orElse(initial);
    }

    public boolean isActive() {
        return isActiveIn(metadata.image());
    }

    public ControlThread executor() {
        return thread;
    }

    /** Fails after the delay unless the job is active, which ends polling loops. */
    public CompletableFuture<Void> delay(long delayMs) {
        return thread.delay(delayMs)
                .thenCompose(_ -> isActive() ? CompletableFuture.completedFuture(null) : Futures.failed(ended()));
    }

    /** Reads the metadata linearizably. */
    CompletableFuture<MetadataImage> read() {
        return thread.adopt(controller.read(clock.nanos() + TIMEOUT_NANOS))
                .thenCompose(image ->
                        isActiveIn(image) ? CompletableFuture.completedFuture(image) : Futures.failed(ended()));
    }

    public CompletableFuture<CommandReply> submit(ControllerCommand command) {
        var fenced = new ControllerCommand.Conditional(
                image -> {
                    if (!isActiveIn(image)) {
                        throw ended().toException();
                    }
                },
                command);
        return thread.adopt(controller.submit(fenced, clock.nanos() + TIMEOUT_NANOS));
    }

    /**
     * Executes the commands and changes the job, atomically.
     *
     * @param change runs on the event loop, and gets the job as it is after all earlier commands
     */
    public CompletableFuture<Void> update(UnaryOperator<StoredBackupJob> change, ControllerCommand... commands) {
        return submit(new ControllerCommand.ChangeBackups(
                        image -> image.backups()
                                .withJob(change.apply(image.backups().running().orElseThrow())),
                        List.of(commands)))
                .thenAccept(_ -> {});
    }

    /** Ends the job as complete or, if it has recorded losses, as partial. */
    public CompletableFuture<Void> complete(ControllerCommand... commands) {
        boolean isPartial = stored().getJob().getTotalLost() > 0;
        return end(
                isPartial ? BackupJobState.BACKUP_JOB_STATE_PARTIAL : BackupJobState.BACKUP_JOB_STATE_COMPLETE,
                Optional.empty(),
                commands);
    }

    /** @param error the cause and a remedy */
    public CompletableFuture<Void> fail(String error, ControllerCommand... commands) {
        return end(BackupJobState.BACKUP_JOB_STATE_FAILED, Optional.of(error), commands);
    }

    public synchronized void phase(String phase) {
        status.setPhase(phase);
    }

    /** Sets what clients see. Getting further than ever before clears the error and ends a stall. */
    public synchronized void progress(
            String phase, long doneBytes, long totalBytes, int donePartitions, int totalPartitions) {
        status.setPhase(phase)
                .setDoneBytes(doneBytes)
                .setTotalBytes(totalBytes)
                .setDonePartitions(donePartitions)
                .setTotalPartitions(totalPartitions);
        if (doneBytes > mostBytes || donePartitions > mostPartitions) {
            mostBytes = Math.max(mostBytes, doneBytes);
            mostPartitions = Math.max(mostPartitions, donePartitions);
            progressed();
        }
    }

    /** Clears the error and ends a stall. */
    public synchronized void progressed() {
        progressedNanos = clock.nanos();
        status.clearError();
    }

    /** Shows why the job is retrying, or that it no longer is. */
    public synchronized void retrying(Optional<String> error) {
        status.setError(shorten(error));
    }

    /** Whether the job has made no progress for five minutes. */
    synchronized boolean isStalled() {
        return clock.nanos() - progressedNanos > MAX_STALL.toNanos();
    }

    /** The job with its current progress and error. */
    public synchronized BackupJob status() {
        return status.build();
    }

    private CompletableFuture<Void> end(BackupJobState state, Optional<String> error, ControllerCommand... commands) {
        BackupJob progress = status();
        return update(
                job -> job.toBuilder()
                        .setJob(job.getJob().toBuilder()
                                .setState(state)
                                .clearPhase()
                                .setError(shorten(error))
                                .setDoneBytes(progress.getDoneBytes())
                                .setTotalBytes(progress.getTotalBytes())
                                .setDonePartitions(progress.getDonePartitions())
                                .setTotalPartitions(progress.getTotalPartitions()))
                        .build(),
                commands);
    }

    private boolean isActiveIn(MetadataImage image) {
        return controller.leadingTerm() == term
                && image.backups()
                        .running()
                        .filter(job ->
                                job.getJob().getJobId().equals(initial.getJob().getJobId()))
                        .isPresent();
    }

    private static String shorten(Optional<String> error) {
        return error.map(text -> text.substring(0, Math.min(text.length(), MAX_ERROR_CHARS)))
                .orElse("");
    }

    private static Failure ended() {
        return Failures.noLeader("this broker no longer runs the job");
    }
}
