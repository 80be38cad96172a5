package dev.balsa.broker.backup;

import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.ObjectCorruption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the scheduled backups that have expired, on the active controller. It first reads the objects of a surviving
 * backup that those lack, so it never deletes the last one that can be restored. Control thread only.
 */
final class BackupPruner {
    private static final Logger LOG = LoggerFactory.getLogger(BackupPruner.class);
    private static final long RETRY_MS = 2_000;
    private static final long REJECTED_RETRY_MS = 30_000;

    /** Few enough for the metadata to remember them all. */
    private static final int MAX_DELETIONS = 32;

    /** @param expired newest first */
    private record Plan(BackupManifest survivor, List<BackupManifest> expired) {}

    private final BackupDependencies broker;
    private Future<?> work = CompletableFuture.completedFuture(null);
    private long plannedVersion = -1;
    private List<BackupManifest> permitted = List.of();

    BackupPruner(BackupDependencies broker) {
        this.broker = broker;
    }

    /** Call it only on the active controller. */
    void tick(MetadataImage image) {
        if (!work.isDone() || image.version() == plannedVersion || image.isStoreFrozen()) {
            return;
        }
        plannedVersion = image.version();
        plan(image)
                .ifPresent(plan -> work = broker.thread()
                        .adopt(requirePermitted(plan).thenCompose(_ -> prune(plan, image.backups())))
                        .exceptionallyCompose(thrown -> {
                            LOG.debug(
                                    "Cannot delete expired backups yet: {}",
                                    Futures.failure(thrown).message());
                            plannedVersion = -1;
                            boolean isRejected =
                                    broker.objects().stats().rejectedDeletion().isPresent();
                            return broker.thread().delay(isRejected ? REJECTED_RETRY_MS : RETRY_MS);
                        }));
    }

    /** Tests the right once for a plan, since each test can add a delete marker to a versioned bucket. */
    private CompletableFuture<Void> requirePermitted(Plan plan) {
        return plan.expired.equals(permitted)
                        && broker.objects().stats().rejectedDeletion().isEmpty()
                ? CompletableFuture.completedFuture(null)
                : new BackupRemoval(broker)
                        .requirePermitted(plan.expired.getFirst().getBackup().getBackupId())
                        .thenRun(() -> permitted = plan.expired);
    }

    /** Keeps everything while no backup is intact, since each may have what the others have lost. */
    private Optional<Plan> plan(MetadataImage image) {
        BackupState state = image.backups();
        List<BackupManifest> expired =
                new ArrayList<>(BackupSchedule.of(image, broker.config()).expired(state.prunable()));
        List<BackupManifest> intact = expired.isEmpty()
                ? List.of()
                : state.backups().stream().filter(one -> !state.isCorrupt(one)).toList();
        if (intact.isEmpty()) {
            return Optional.empty();
        }
        long newestExpired = expired.getFirst().getSequence();
        BackupManifest survivor = intact.reversed().stream()
                .filter(one -> one.getSequence() > newestExpired)
                .findFirst()
                .orElse(intact.getFirst());
        expired.removeIf(one -> one.equals(survivor)
                || BackupChanges.isInUse(state, one.getBackup().getBackupId()));
        return expired.isEmpty()
                ? Optional.empty()
                : Optional.of(new Plan(
                        survivor, expired.subList(Math.max(0, expired.size() - MAX_DELETIONS), expired.size())));
    }

    /** If an object that they share is corrupt, no expired backup can be restored either. */
    private CompletableFuture<Void> prune(Plan plan, BackupState state) {
        int term = broker.controller().leadingTerm();
        var check = new StoreCheck(
                broker,
                new StoreCheck.Scope(
                        _ -> true, _ -> true, () -> broker.controller().leadingTerm() == term, _ -> {}));
        CompletableFuture<?> checked = plan.expired.reversed().stream()
                .filter(one -> !state.isCorrupt(one))
                .findFirst()
                .<CompletableFuture<?>>map(oldest -> check.difference(plan.survivor, oldest))
                .orElse(CompletableFuture.completedFuture(null));
        return checked.thenCompose(_ -> {
            List<ObjectCorruption> lost = check.findings().stream()
                    .filter(finding -> finding.getLastSequence() > 0)
                    .toList();
            lost.forEach(finding -> broker.objects().suspect(finding.getKey()));
            return lost.isEmpty()
                    ? broker.submit(new ControllerCommand.ChangeBackups(
                                    image -> delete(plan, image).withScrub(check::addRepairs)))
                            .thenCompose(_ -> remove(plan))
                    : Futures.failed(ErrorReason.OBJECT_CORRUPT, lost.getFirst().getProblem());
        });
    }

    private CompletableFuture<Void> remove(Plan plan) {
        List<String> backupIds = plan.expired.stream()
                .map(manifest -> manifest.getBackup().getBackupId())
                .filter(broker.metadata().image().backups()::isUnwanted)
                .toList();
        return broker.thread()
                .inBatches(backupIds, 1, new BackupRemoval(broker)::remove)
                .thenAccept(_ -> {});
    }

    private BackupState delete(Plan plan, MetadataImage image) {
        BackupState state = image.backups();
        if (state.backups().contains(plan.survivor) && !state.isCorrupt(plan.survivor) && !image.isStoreFrozen()) {
            for (BackupManifest manifest :
                    BackupSchedule.of(image, broker.config()).expired(state.prunable())) {
                String backupId = manifest.getBackup().getBackupId();
                if (plan.expired.contains(manifest) && !BackupChanges.isInUse(state, backupId)) {
                    state = state.withDeleted(backupId);
                }
            }
        }
        return state;
    }
}
