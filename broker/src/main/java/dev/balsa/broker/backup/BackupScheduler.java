package dev.balsa.broker.backup;

import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the active controller, starts scheduled backups and has the expired ones deleted. Between jobs, it also adds the
 * backups that the store has and the metadata lacks, as after a forced recovery or an undeletion. Control thread only.
 */
public final class BackupScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(BackupScheduler.class);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long REVIEW_INTERVAL_MS = 600_000;
    private static final long REVIEW_RETRY_MS = 10_000;
    private static final long FAILED_BACKUP_RETRY_MS = 600_000;

    /** What a review of the manifests rests on. */
    private record Basis(
            int term, List<StoredBackupJob> jobs, List<String> deleted, long scheduledAtMs, BackupSchedule schedule) {}

    private final BackupDependencies broker;
    private final BackupCatalog catalog;
    private final BackupPruner pruner;
    private final BooleanSupplier mayDelete;
    private Future<?> work = CompletableFuture.completedFuture(null);
    private @Nullable Basis reviewed;
    private long reviewedNanos;
    private boolean hasReviewFailed;

    /** @param mayDelete as {@link GarbageCollector#mayDelete} */
    public BackupScheduler(BackupDependencies broker, BooleanSupplier mayDelete) {
        this.mayDelete = mayDelete;
        this.broker = broker;
        this.catalog = new BackupCatalog(broker);
        this.pruner = new BackupPruner(broker);
    }

    public void tick() {
        MetadataImage image = broker.metadata().image();
        if (broker.controller().leadingTerm() == 0 || !image.isInitialized()) {
            return;
        }
        if (mayDelete.getAsBoolean()) {
            pruner.tick(image);
        }
        if (!work.isDone() || image.backups().running().isPresent() || image.isStoreFrozen()) {
            return;
        }
        Basis basis = basis(image);
        ClusterTime now = broker.clusterClock().now();
        long reviewAfterMs = hasReviewFailed ? REVIEW_RETRY_MS : REVIEW_INTERVAL_MS;
        if (!broker.objects().url().isEmpty()
                && (!basis.equals(reviewed) || broker.millisSince(reviewedNanos) >= reviewAfterMs)) {
            work = broker.thread().adopt(review(basis)).whenComplete((_, thrown) -> {
                if (thrown != null && !hasReviewFailed) {
                    LOG.info(
                            "Cannot list the backups yet: {}",
                            Futures.failure(thrown).message());
                }
                hasReviewFailed = thrown != null;
                reviewed = basis;
                reviewedNanos = broker.clock().nanos();
            });
        } else if (image.backups().scheduledAtMs() > now.plausibleUntilMs()) {
            work = change(basis, current -> current.backups().withScheduledAt(now.stampMs()));
        } else if (isDue(image.backups(), basis.schedule, now)
                && !image.topics().keySet().stream().allMatch(TopicName::isInternal)) {
            // Backups of an empty cluster would block a restore into it, and replace backups that have data.
            BackupJob job = BackupChanges.newJob(broker, "");
            work = change(
                    basis,
                    current -> BackupChanges.start(current, job, /* isScheduled= */ true, /* isFull= */ false)
                            .withScheduledAt(now.stampMs()));
        }
    }

    static boolean isDue(BackupState state, BackupSchedule schedule, ClusterTime now) {
        boolean hasFailed = state.jobs().stream()
                .filter(StoredBackupJob::getScheduled)
                .limit(1)
                .anyMatch(job -> job.getJob().getState() == BackupJobState.BACKUP_JOB_STATE_FAILED);
        long intervalMs = hasFailed ? Math.min(schedule.intervalMs(), FAILED_BACKUP_RETRY_MS) : schedule.intervalMs();
        return intervalMs > 0 && now.expiryMs(intervalMs) - state.scheduledAtMs() >= intervalMs;
    }

    private CompletableFuture<Void> review(Basis basis) {
        return catalog.listOwn()
                .thenCompose(own -> own.unknown().isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : change(basis, image -> BackupChanges.adopt(image.backups(), own.unknown())));
    }

    /** Has no effect if the basis has changed. */
    private CompletableFuture<Void> change(Basis basis, ControllerCommand.BackupChange change) {
        var command = new ControllerCommand.ChangeBackups(
                image -> basis(image).equals(basis) ? change.apply(image) : image.backups());
        return broker.controller()
                .submit(command, broker.clock().nanos() + TIMEOUT_NANOS)
                .thenAccept(_ -> {});
    }

    private Basis basis(MetadataImage image) {
        return new Basis(
                broker.controller().leadingTerm(),
                image.backups().jobs(),
                image.backups().deleted(),
                image.backups().scheduledAtMs(),
                BackupSchedule.of(image, broker.config()));
    }
}
