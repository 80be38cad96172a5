package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.RestoreRequest;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.CancelRestoreResponse;
import dev.balsa.proto.v1.CreateBackupRequest;
import dev.balsa.proto.v1.DescribeBackupRequest;
import dev.balsa.proto.v1.DescribeBackupResponse;
import dev.balsa.proto.v1.GetBackupStatusResponse;
import dev.balsa.proto.v1.ListBackupsResponse;
import dev.balsa.proto.v1.ListOrphanedObjectsResponse;
import dev.balsa.proto.v1.RestoreBackupRequest;
import dev.balsa.proto.v1.ScrubStoreResponse;
import dev.balsa.proto.v1.VerifyBackupRequest;
import dev.balsa.proto.v1.VerifyBackupResponse;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Executes the requests of {@code backup.proto}. Those that change or read jobs or findings go to the controller. */
public final class BackupRequests implements BackupApi.Operations {
    private final BackupDependencies broker;
    private final ControllerRouter controller;
    private final JobSupervisor jobs;
    private final Restores restores;
    private final StoreScrubber scrubber;
    private final Suspects suspects;
    private final OrphanedObjects orphans;
    private final BackupCatalog catalog;

    public BackupRequests(
            BackupDependencies broker,
            ControllerRouter controller,
            JobSupervisor jobs,
            Restores restores,
            StoreScrubber scrubber,
            Suspects suspects,
            OrphanedObjects orphans) {
        this.broker = broker;
        this.controller = controller;
        this.jobs = jobs;
        this.restores = restores;
        this.scrubber = scrubber;
        this.suspects = suspects;
        this.orphans = orphans;
        this.catalog = new BackupCatalog(broker);
    }

    @Override
    public CompletableFuture<BackupJob> create(RequestContext context, CreateBackupRequest request) {
        BackupJob job = BackupChanges.newJob(broker, request.getRequestId());
        ControllerCommand command = new ControllerCommand.ChangeBackups(
                image -> BackupChanges.start(image, job, /* isScheduled= */ false, request.getFull()));
        // The check also shows that the store works.
        return start(
                context, job, _ -> new StoreOwnership(broker).requireOwner().thenApply(_ -> command));
    }

    @Override
    public CompletableFuture<BackupJob> restore(RequestContext context, RestoreBackupRequest request) {
        BackupJob job = BackupChanges.newJob(broker, request.getRequestId()).toBuilder()
                .setBackupId(request.getBackupId())
                .setKind(
                        request.getDryRun()
                                ? BackupJobKind.BACKUP_JOB_KIND_DRY_RUN
                                : request.getTopic().isEmpty()
                                        ? BackupJobKind.BACKUP_JOB_KIND_RESTORE_CLUSTER
                                        : BackupJobKind.BACKUP_JOB_KIND_RESTORE_TOPIC)
                .build();
        return start(
                context,
                job,
                image -> new BackupCatalog(broker, request.getSourceUrl())
                        .find(request.getBackupId())
                        .thenCompose(manifest ->
                                adopt(request, manifest, image.backups()).thenApply(_ -> manifest))
                        .thenApply(manifest -> StoredBackupJob.newBuilder()
                                .setJob(job)
                                .setRestore(request)
                                .setManifest(manifest)
                                .setFencedDirectories(image.fenced().size())
                                .build())
                        .thenCompose(stored -> restores.prepare(stored, image)));
    }

    /** A backup of this cluster that has come back is restored like any other, once the metadata has it again. */
    private CompletableFuture<Void> adopt(RestoreBackupRequest request, BackupManifest manifest, BackupState before) {
        if (!request.getSourceUrl().isEmpty() || !before.deleted().contains(request.getBackupId())) {
            return CompletableFuture.completedFuture(null);
        }
        return broker.submit(new ControllerCommand.ChangeBackups(
                image -> image.backups().deleted().equals(before.deleted())
                        ? BackupChanges.adopt(image.backups(), List.of(manifest))
                        : image.backups()));
    }

    @Override
    public CompletableFuture<ListBackupsResponse> list(String sourceUrl) {
        return new BackupCatalog(broker, sourceUrl).listAll();
    }

    @Override
    public CompletableFuture<DescribeBackupResponse> describe(DescribeBackupRequest request) {
        return new BackupCatalog(broker, request.getSourceUrl()).describe(request.getBackupId());
    }

    @Override
    public CompletableFuture<VerifyBackupResponse> verify(VerifyBackupRequest request) {
        var source = new BackupCatalog(broker, request.getSourceUrl());
        return Futures.attempt(() -> {
            var page = new VerificationPage(request.getPageToken(), broker.clock());
            return source.locate(request.getBackupId())
                    .thenCompose(key -> source.read(ObjectStorage.Pool.BACKUP, store -> page.verify(store, key)))
                    // A backup that was deleted meanwhile is not a corrupt one.
                    .thenCompose(response -> response.getProblemsCount() == 0
                            ? CompletableFuture.completedFuture(response)
                            : source.locate(request.getBackupId())
                                    .thenCompose(_ -> report(request, response))
                                    .thenApply(_ -> response));
        });
    }

    /** Waits for the controller, so that a backup that follows the verification shares no corrupt object. */
    private CompletableFuture<Void> report(VerifyBackupRequest request, VerifyBackupResponse response) {
        if (request.getSourceUrl().isEmpty()) {
            response.getProblemsList().forEach(problem -> suspects.add(problem.getKey()));
        }
        return suspects.flush();
    }

    @Override
    public CompletableFuture<ScrubStoreResponse> scrub(RequestContext context, boolean isQuick) {
        if (broker.objects().url().isEmpty()) {
            return noStore();
        }
        var response = ScrubStoreResponse.newBuilder();
        return change(
                        context,
                        image -> image.backups().withScrub(scrub -> {
                            response.setNumber(scrub.getRequested() + 1);
                            scrub.setRequested(response.getNumber())
                                    .setRequestedAtMs(
                                            broker.clusterClock().now().estimateMs());
                            return isQuick
                                    ? scrub
                                    : scrub.setReadRequested(true).clearCursor();
                        }))
                .thenApply(_ -> response.build());
    }

    @Override
    public CompletableFuture<Void> delete(RequestContext context, String backupId) {
        return change(context, image -> BackupChanges.cancel(image.backups(), backupId))
                .thenCompose(_ -> {
                    BackupState state = broker.metadata().image().backups();
                    // A job can be cancelled while the store is down.
                    if (state.jobs().stream()
                                    .anyMatch(job -> job.getJob().getBackupId().equals(backupId) && !job.hasManifest())
                            && state.isUnwanted(backupId)) {
                        return CompletableFuture.completedFuture(null);
                    }
                    CompletableFuture<?> committed = state.isUnwanted(backupId)
                            ? CompletableFuture.completedFuture(null)
                            : commitDeletion(context, backupId);
                    return committed
                            .thenCompose(_ -> new BackupRemoval(broker).remove(backupId))
                            .exceptionallyCompose(thrown -> isRepeated(backupId, thrown)
                                    ? CompletableFuture.completedFuture(null)
                                    : CompletableFuture.failedFuture(thrown));
                });
    }

    @Override
    public CompletableFuture<ListOrphanedObjectsResponse> listOrphans(RequestContext context) {
        return withCurrentImage(context, orphans::list);
    }

    @Override
    public CompletableFuture<Void> deleteOrphans(RequestContext context, List<UUID> topicIds) {
        var command = new ControllerCommand.DeleteOrphanedTopics(topicIds);
        return withCurrentImage(context, image -> orphans.requireDeletable(image, topicIds))
                .thenCompose(_ -> controller.submit(context, command, context.timeoutNanos()))
                .thenAccept(_ -> {});
    }

    /** Runs an operation that needs the store on the control thread of the active controller. */
    private <T> CompletableFuture<T> withCurrentImage(
            RequestContext context, Function<MetadataImage, CompletableFuture<T>> operation) {
        return broker.objects().url().isEmpty()
                ? noStore()
                : controller
                        .read(context.timeoutNanos())
                        .thenCompose(image -> broker.thread().start(() -> operation.apply(image)));
    }

    private static <T> CompletableFuture<T> noStore() {
        return Futures.failed(
                ErrorReason.OBJECT_STORE_NOT_CONFIGURED,
                "the cluster has no object store; set object.store.url on every node");
    }

    @Override
    public CompletableFuture<GetBackupStatusResponse> status(RequestContext context) {
        return controller.read(context.timeoutNanos()).thenApply(image -> {
            BackupSchedule schedule = BackupSchedule.of(image, broker.config());
            var status = GetBackupStatusResponse.newBuilder()
                    .setIntervalMs(schedule.intervalMs())
                    .setKeep(schedule.keep())
                    .setStoreUrl(broker.objects().url())
                    .setScrub(scrubber.status(image.backups()));
            image.backups().jobs().forEach(job -> status.addJobs(jobs.withProgress(job.getJob())));
            image.backups().latestBackup().ifPresent(status::setLatest);
            return status.build();
        });
    }

    @Override
    public CompletableFuture<CancelRestoreResponse> cancelRestore(RequestContext context) {
        var response = CancelRestoreResponse.newBuilder();
        ControllerCommand.BackupChange cancel = image -> {
            StoredBackupJob running = image.backups()
                    .running()
                    .filter(StoredBackupJob::hasRestore)
                    .orElse(null);
            if (running == null) {
                return image.backups();
            }
            response.setJob(running.getJob().toBuilder()
                    .setState(BackupJobState.BACKUP_JOB_STATE_FAILED)
                    .clearPhase()
                    .setError("cancelled by an operator"));
            return image.backups()
                    .withJob(running.toBuilder().setJob(response.getJob()).build());
        };
        var command = new ControllerCommand.ChangeBackups(
                cancel, List.of(new ControllerCommand.Restore(new RestoreRequest.RollBack())));
        return controller.submit(context, command, context.timeoutNanos()).thenApply(_ -> response.build());
    }

    private boolean isRepeated(String backupId, Throwable thrown) {
        return Futures.failure(thrown).reason() == ErrorReason.BACKUP_NOT_FOUND
                && broker.metadata().image().backups().deleted().contains(backupId);
    }

    private CompletableFuture<CommandResult> commitDeletion(RequestContext context, String backupId) {
        return catalog.locate(backupId)
                .thenCompose(key -> key.equals(broker.objects().keys().manifest(backupId))
                        ? new BackupRemoval(broker).requirePermitted(backupId)
                        : Futures.failed(Failures.invalid("backup " + backupId
                                + " belongs to another cluster; delete it there. If that cluster is gone, remove " + key
                                + " and its copy below " + ObjectKeys.MANIFEST_COPIES
                                + " from the store, and after its last backup everything under clusters/<its id>/")))
                .thenCompose(_ -> change(context, image -> BackupChanges.delete(image.backups(), backupId)));
    }

    private CompletableFuture<CommandResult> change(RequestContext context, ControllerCommand.BackupChange change) {
        return controller.submit(context, new ControllerCommand.ChangeBackups(change), context.timeoutNanos());
    }

    private CompletableFuture<BackupJob> start(
            RequestContext context,
            BackupJob job,
            Function<MetadataImage, CompletableFuture<ControllerCommand>> prepare) {
        return controller
                .read(context.timeoutNanos())
                .thenCompose(image -> broker.thread().start(() -> {
                    if (image.backups().job(job.getJobId()).isPresent()) {
                        return started(image, job);
                    }
                    image.backups().requireIdle();
                    return prepare.apply(image)
                            .thenCompose(command -> context.isCancelled()
                                    ? Futures.failed(Failures.throttled("the request was cancelled during its checks"))
                                    : controller.submit(context, command, context.timeoutNanos()))
                            .thenCompose(_ -> started(broker.metadata().image(), job));
                }));
    }

    private CompletableFuture<BackupJob> started(MetadataImage image, BackupJob requested) {
        broker.thread().execute(jobs::tick);
        BackupJob job = image.backups()
                .job(requested.getJobId())
                .map(StoredBackupJob::getJob)
                .orElse(requested);
        boolean isSame = job.getKind() == requested.getKind()
                && (job.getKind() == BackupJobKind.BACKUP_JOB_KIND_BACKUP
                        || job.getBackupId().equals(requested.getBackupId()));
        return isSame
                ? CompletableFuture.completedFuture(jobs.withProgress(job))
                : Futures.failed(Failures.invalid("another request has used this request_id; choose a new one"));
    }
}
