package dev.balsa.broker.backup.restore;

import dev.balsa.broker.backup.JobRunner;
import dev.balsa.broker.backup.Restores;
import dev.balsa.broker.backup.RunningJob;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.RestoreRequest;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.proto.internal.v1.RestoreStep;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.RestoreBackupRequest;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/** Admits restores, and creates their runners. */
public record BackupRestorer(RestoreDependencies dependencies) implements Restores {
    /** After this time the call returns, and the job checks the objects before it changes anything. */
    private static final long MAX_CHECK_MS = 3_000;

    @Override
    public CompletableFuture<ControllerCommand> prepare(StoredBackupJob requested, MetadataImage image) {
        StoredBackupJob job = requested.toBuilder()
                .setTopicIdSeed(dependencies.ids().get().toString())
                .build();
        var firstStep = new CompletableFuture<RestoreStep>();
        var tasks = new RestoreTasks(dependencies, job, /* writes= */ false) {
            @Override
            <T> CompletableFuture<T> run(Futures.Start<T> task) {
                return firstStep.isDone()
                        ? CompletableFuture.failedFuture(new CancellationException())
                        : dependencies.thread().adopt(Futures.attempt(task));
            }
        };
        return Futures.<RestorePlan>attempt(() -> {
                    RestoreChecks.requireFreeNames(job.getRestore(), image);
                    RestoreChecks.requireSmall(job.getRestore());
                    return tasks.onStore(store -> RestorePlan.read(store, job));
                })
                .thenCompose(plan -> Futures.attempt(() -> {
                    check(job.getRestore(), plan, image);
                    var _ = dependencies
                            .thread()
                            .delay(MAX_CHECK_MS)
                            .thenRun(() -> firstStep.complete(RestoreStep.RESTORE_STEP_CHECK));
                    RestoreBackupRequest request = job.getRestore();
                    if (request.getDryRun() || request.getPartial() || request.getPastBackup()) {
                        firstStep.complete(RestoreStep.RESTORE_STEP_CHECK);
                    }
                    var _ = new Salvage(dependencies, tasks, job, plan, (_, _) -> {})
                            .run()
                            .whenComplete((salvaged, error) -> {
                                if (error == null) {
                                    // Only the job may stage objects.
                                    firstStep.complete(
                                            salvaged.isEmpty()
                                                    ? RestoreStep.RESTORE_STEP_SETTINGS
                                                    : RestoreStep.RESTORE_STEP_CHECK);
                                } else if (RetriedTasks.isPermanent(Futures.failure(error))) {
                                    firstStep.completeExceptionally(error);
                                } else {
                                    firstStep.complete(RestoreStep.RESTORE_STEP_CHECK);
                                }
                            });
                    return firstStep.thenApply(step -> start(
                            job.toBuilder()
                                    .setOmittedSchedule(RestoreChecks.omittedSchedule(plan, image))
                                    .build(),
                            plan,
                            step));
                }))
                .exceptionallyCompose(error -> Futures.failed(RestoreRunner.withRemedy(Futures.failure(error))));
    }

    private void check(RestoreBackupRequest request, RestorePlan plan, MetadataImage image) throws FailureException {
        if (plan.topics().isEmpty() && !request.getTopic().isEmpty()) {
            throw FailureException.invalid("backup " + request.getBackupId() + " has no topic " + request.getTopic()
                    + "; check the name, or choose another backup");
        }
        if (dependencies.enforcesAcls()) {
            RestoreChecks.requireAdministrator(plan, image);
        }
    }

    private ControllerCommand start(StoredBackupJob job, RestorePlan plan, RestoreStep step) {
        StoredBackupJob started = job.toBuilder()
                .setRestoreStep(step)
                .setJob(job.getJob().toBuilder()
                        .setTotalBytes(plan.sizeBytes())
                        .setTotalPartitions(plan.partitions().size())
                        .addAllWarnings(RestoreChecks.warnings(job, plan, dependencies)))
                .build();
        return new ControllerCommand.ChangeBackups(
                image -> {
                    BackupState state = image.backups().started(started);
                    if (!state.equals(image.backups())) {
                        RestoreChecks.requireFreeNames(job.getRestore(), image);
                    }
                    return state;
                },
                List.of(new ControllerCommand.Restore(
                        new RestoreRequest.CreateTopics(plan.topics(), /* validateOnly= */ true))));
    }

    @Override
    public JobRunner runner(RunningJob job) {
        return new RestoreRunner(dependencies, job);
    }
}
