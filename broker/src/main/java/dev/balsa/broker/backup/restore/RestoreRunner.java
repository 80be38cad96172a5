package dev.balsa.broker.backup.restore;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.backup.JobRunner;
import dev.balsa.broker.backup.RunningJob;
import dev.balsa.broker.controller.CommandReply;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.RestoreRequest;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.partition.backup.PartitionBackups;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.GetRestoreProgressResponse;
import dev.balsa.proto.internal.v1.RestoreStep;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.BackupJob;
import java.io.IOException;
import java.util.List;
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
                                + "; the backup is damaged or has been deleted, so restore another, or its intact topics one by one")
                : failure;
    }

    private CompletableFuture<Void> fail(String error) {
        return job.fail(error, new ControllerCommand.Restore(new RestoreRequest.RollBack()));
    }

    private CompletableFuture<Void> resume(RestorePlan plan) {
        RestoreStep step = job.stored().getRestoreStep();
        CompletableFuture<?> done = switch (step) {
            case RESTORE_STEP_CHECK -> new ObjectCheck(dependencies, tasks).run(plan, phase("checking objects", plan));
            case RESTORE_STEP_SETTINGS -> addSettings(plan);
            case RESTORE_STEP_COPY -> copyTieredObjects(plan);
            case RESTORE_STEP_TOPICS -> createTopics(plan);
            case RESTORE_STEP_COORDINATORS -> new CoordinatorImport(dependencies, job, tasks, plan).run();
            case RESTORE_STEP_PARTITIONS -> new PartitionWait(dependencies, job, plan).run();
            case RESTORE_STEP_UNSPECIFIED, UNRECOGNIZED -> throw new IllegalStateException("a restore is at " + step);
        };
        if (step == RestoreStep.RESTORE_STEP_PARTITIONS) {
            return done.thenCompose(
                    _ -> tasks.run(() -> job.complete(new ControllerCommand.Restore(new RestoreRequest.Finish()))));
        }
        return done.thenCompose(_ -> tasks.run(() -> job.update(stored -> stored.toBuilder()
                        .setRestoreStepValue(step.getNumber() + 1)
                        .build())))
                .thenCompose(_ -> resume(plan));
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
        return tasks.forEach(
                        RestoreTasks.batches(plan.settings(), _ -> 1, RECORDS_PER_ENTRY),
                        1,
                        batch -> submit(new RestoreRequest.AddSettings(batch)))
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
                        partition.topicId(),
                        partition.id().partition()))
                .thenCompose(copies -> copies.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : submit(new RestoreRequest.ClaimObjects(partition.topicId()))
                                .thenCompose(_ -> tasks.forEach(
                                        copies,
                                        RestoreTasks.PARALLELISM,
                                        copy -> tasks.onStore(store -> copy(store, copy.from(), copy.toKey())))));
    }

    /** Keeps an intact copy, because some servers lose an object if it is overwritten and that is interrupted. */
    private static StoredObject copy(ObjectStore store, StoredObject original, String key) throws IOException {
        StoredObject copy = original.toBuilder().setKey(key).build();
        if (!StoredObjects.isIntact(store, copy)) {
            store.copy(original.getKey(), key);
            if (!StoredObjects.isIntact(store, copy)) {
                StoredObjects.verify(store, original);
                throw new ObjectStoreException(
                        ObjectStoreException.Kind.UNAVAILABLE, "the object store has damaged the copy " + key);
            }
        }
        return copy;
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
