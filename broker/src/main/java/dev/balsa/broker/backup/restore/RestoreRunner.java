package dev.balsa.broker.backup.restore;

import dev.balsa.broker.backup.JobRunner;
import dev.balsa.broker.backup.LostRanges;
import dev.balsa.broker.backup.RunningJob;
import dev.balsa.broker.backup.partition.PartitionBackups;
import dev.balsa.broker.controller.CommandReply;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.RestoreRequest;
import dev.balsa.broker.controller.RestoredSettings;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.GetRestoreProgressResponse;
import dev.balsa.proto.internal.v1.RestoreStep;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.RestoreBackupRequest;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Runs the steps of a restore. Each is recorded when it is complete, and can be repeated until then. */
final class RestoreRunner implements JobRunner {
    private static final int RECORDS_PER_ENTRY = 500;

    private final RestoreDependencies dependencies;
    private final RunningJob job;
    private final RestoreTasks tasks;

    RestoreRunner(RestoreDependencies dependencies, RunningJob job) {
        this.dependencies = dependencies;
        this.job = job;
        this.tasks = new RetriedTasks(dependencies, job);
    }

    @Override
    public CompletableFuture<Void> run() {
        return tasks.onStore(store -> RestorePlan.read(store, job.stored()))
                .thenCompose(this::resume)
                .exceptionallyCompose(error -> {
                    Failure failure = Futures.failure(error);
                    return RetriedTasks.isPermanent(failure)
                            ? fail(withRemedy(failure).message())
                            : Futures.failed(failure);
                });
    }

    static Failure withRemedy(Failure failure) {
        return failure.reason() == ErrorReason.OBJECT_CORRUPT
                ? Failure.of(
                        failure.reason(),
                        failure.message()
                                + "; the backup is corrupt or has been deleted. Choose another backup or,"
                                + " unless its .contents or .metadata object is lost, add --partial to restore what survives")
                : failure;
    }

    private CompletableFuture<Void> fail(String error) {
        return job.fail(error, new ControllerCommand.Restore(new RestoreRequest.RollBack()));
    }

    private CompletableFuture<Void> resume(RestorePlan plan) {
        RestoreStep step = job.stored().getRestoreStep();
        CompletableFuture<?> done = switch (step) {
            case RESTORE_STEP_CHECK -> salvage(plan);
            case RESTORE_STEP_SETTINGS -> addSettings(plan);
            case RESTORE_STEP_COPY -> copyTieredObjects(plan);
            case RESTORE_STEP_TOPICS -> createTopics(plan);
            case RESTORE_STEP_COORDINATORS -> new CoordinatorImport(dependencies, job, tasks, plan).run();
            case RESTORE_STEP_PARTITIONS -> new PartitionWait(dependencies, job, plan).run();
            case RESTORE_STEP_UNSPECIFIED, UNRECOGNIZED -> throw new IllegalStateException("a restore is at " + step);
        };
        if (step == RestoreStep.RESTORE_STEP_CHECK) {
            // The next run reads the salvaged contents.
            return done.thenAccept(_ -> {});
        }
        if (step == RestoreStep.RESTORE_STEP_PARTITIONS) {
            return done.thenCompose(
                    _ -> tasks.run(() -> job.complete(new ControllerCommand.Restore(new RestoreRequest.Finish()))));
        }
        return done.thenCompose(_ -> tasks.run(() -> job.update(stored -> stored.toBuilder()
                        .setRestoreStepValue(step.getNumber() + 1)
                        .build())))
                .thenCompose(_ -> resume(plan));
    }

    /** Commits the result together with the end of the step. */
    private CompletableFuture<Void> salvage(RestorePlan plan) {
        StoredBackupJob stored = job.stored();
        RestoreBackupRequest request = stored.getRestore();
        job.phase("checking objects");
        var salvage = new Salvage(
                dependencies,
                tasks,
                stored,
                plan,
                (bytes, partitions) -> job.progress(
                        "checking objects",
                        bytes,
                        plan.sizeBytes(),
                        partitions,
                        plan.partitions().size()));
        return salvage.run().thenCompose(contents -> {
            StoredBackupJob.Builder checked = stored.toBuilder();
            BackupJob.Builder result = salvage.describe(stored.getJob()).toBuilder();
            if (salvage.hasLost() && !request.getPartial()) {
                result.setState(BackupJobState.BACKUP_JOB_STATE_FAILED)
                        .setError(withRemedy(Failure.of(
                                        ErrorReason.OBJECT_CORRUPT,
                                        "cannot restore " + LostRanges.describe(result.getLost(0))))
                                .message());
            } else if (salvage.corruption().isPresent()) {
                result.setState(BackupJobState.BACKUP_JOB_STATE_FAILED)
                        .setError(salvage.corruption().get()
                                + "; no record is lost, but only a restore with --partial looks for corrupt objects"
                                + " first, and rebuilds them");
            } else if (request.getDryRun()) {
                result.setState(
                        salvage.hasLost()
                                ? BackupJobState.BACKUP_JOB_STATE_PARTIAL
                                : BackupJobState.BACKUP_JOB_STATE_COMPLETE);
            } else {
                checked.setRestoreStep(RestoreStep.RESTORE_STEP_SETTINGS);
                contents.ifPresent(checked::setSalvagedContents);
            }
            checked.setJob(result.clearPhase());
            return tasks.run(() ->
                    job.update(now -> now.getRestoreStep() == RestoreStep.RESTORE_STEP_CHECK ? checked.build() : now));
        });
    }

    /** Starts a phase, and returns the receiver of its completed partitions. */
    private Consumer<RestorePlan.Partition> phase(String name, RestorePlan plan) {
        long totalBytes = plan.sizeBytes();
        job.progress(name, 0, totalBytes, 0, plan.partitions().size());
        return partition -> {
            BackupJob before = job.status();
            job.progress(
                    name,
                    before.getDoneBytes() + partition.summary().getSizeBytes(),
                    totalBytes,
                    before.getDonePartitions() + 1,
                    plan.partitions().size());
        };
    }

    private CompletableFuture<?> addSettings(RestorePlan plan) {
        if (!job.stored().getRestore().getTopic().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        job.phase("restoring users, ACLs and options");
        Set<Long> added = new TreeSet<>(job.stored().getAddedSettingsList());
        added.addAll(
                new RestoredSettings(dependencies.metadata().image(), dependencies.options()).missing(plan.settings()));
        return tasks.run(() -> job.update(stored -> stored.toBuilder()
                        .clearAddedSettings()
                        .addAllAddedSettings(added)
                        .build()))
                .thenCompose(_ -> tasks.forEach(
                        RestoreTasks.batches(plan.settings(), _ -> 1, RECORDS_PER_ENTRY),
                        1,
                        batch -> submit(new RestoreRequest.AddSettings(batch))))
                .thenCompose(_ -> submit(new RestoreRequest.ResetProducers(plan.nextProducerId())))
                .thenCompose(reply -> tasks.run(() -> confirmApplied(reply.metadataVersion())));
    }

    /** A coordinator that does not know of the restore would report that a group has no offsets for the new topics. */
    private CompletableFuture<List<GetRestoreProgressResponse>> confirmApplied(long metadataVersion) {
        return Futures.all(dependencies.brokers().stream()
                .filter(dependencies.isAlive()::test)
                .map(broker -> dependencies.peers().progress(broker, metadataVersion))
                .toList());
    }

    private CompletableFuture<Void> copyTieredObjects(RestorePlan plan) {
        Consumer<RestorePlan.Partition> onCopied = phase("copying tiered segments", plan);
        return tasks.forEach(
                plan.partitions(),
                RestoreTasks.PARALLELISM,
                partition -> copyTieredObjects(partition).thenRun(() -> onCopied.accept(partition)));
    }

    private CompletableFuture<Void> copyTieredObjects(RestorePlan.Partition partition) {
        return tasks.onStore(store -> PartitionBackups.tieredObjects(
                        partition.read(store),
                        dependencies.objects().keys(),
                        partition.topic().id(),
                        partition.id().partition()))
                .thenCompose(copies -> copies.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : submit(new RestoreRequest.TrackTieredTopic(
                                        partition.topic().id()))
                                .thenCompose(_ -> copy(copies, ".log"))
                                .thenCompose(_ -> copy(copies, ".idx"))
                                .thenCompose(_ -> requireShared(copies)));
    }

    /** No replica has these records, so a node that sees another store could not read them. */
    private CompletableFuture<Void> requireShared(List<PartitionBackups.Copy> copies) {
        StoredObject last = copies.stream()
                .map(PartitionBackups.Copy::to)
                .filter(object -> object.getKey().endsWith(".log"))
                .toList()
                .getLast();
        return tasks.run(() -> dependencies
                .objects()
                .requireShared(last)
                .exceptionallyCompose(thrown -> Futures.failed(ObjectStoreFailures.of(thrown))));
    }

    /** The segments go first, since an index may have to be rebuilt from its segment. */
    private CompletableFuture<Void> copy(List<PartitionBackups.Copy> copies, String suffix) {
        return tasks.forEach(
                copies.stream()
                        .filter(copy -> copy.to().getKey().endsWith(suffix))
                        .toList(),
                RestoreTasks.PARALLELISM,
                copy -> tasks.onStore(store -> {
                    store.copy(copy.from(), copy.to());
                    return copy;
                }));
    }

    private CompletableFuture<Void> createTopics(RestorePlan plan) {
        job.progress(
                "creating topics", 0, plan.sizeBytes(), 0, plan.partitions().size());
        return tasks.forEach(
                RestoreTasks.batches(
                        plan.topics(),
                        topic -> 1 + topic.sources().size() + topic.queues().size(),
                        RECORDS_PER_ENTRY),
                1,
                batch -> submit(new RestoreRequest.CreateTopics(batch, /* validateOnly= */ false)));
    }

    private CompletableFuture<CommandReply> submit(RestoreRequest request) {
        return tasks.run(() -> job.submit(new ControllerCommand.Restore(request)));
    }
}
