package dev.balsa.broker.backup;

import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.MetadataExport;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.ObjectCorruption;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.internal.v1.UploadedCapture;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupCondition;
import dev.balsa.proto.v1.BackupJob;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes a backup: cuts until one cut is uploaded and checked, commits its manifest, and then writes that to the store.
 */
final class BackupRunner implements JobRunner {
    /** Failed cuts delay commits for at most a quarter of the time. */
    private static final int PAUSE_PER_HOLD = 3;

    /** For errors that need an operator, unless they were a glitch. */
    private static final int MAX_PERMANENT_FAILURES = 4;

    private record Uploaded(BackupCut cut, BackupContents contents) {}

    private final BackupDependencies broker;
    private final RunningJob job;
    private final BackupCatalog catalog;
    private final String backupId;
    private final String prefix;
    private final Map<Long, UploadedCapture> captures = new HashMap<>();
    private @Nullable BackupCut lastCut;
    private @Nullable Uploaded uploaded;
    private int permanentFailures;
    private boolean sharesObjects = true;
    private long mostChecked;

    BackupRunner(BackupDependencies broker, RunningJob job) {
        this.broker = broker;
        this.job = job;
        this.catalog = new BackupCatalog(broker);
        this.backupId = job.status().getBackupId();
        this.prefix = broker.objects().keys().backupData(backupId);
    }

    @Override
    public CompletableFuture<Void> run() {
        if (permanentFailures >= MAX_PERMANENT_FAILURES) {
            return abandon(job.status().getError());
        }
        if (job.isStalled()) {
            return abandon("no progress for " + RunningJob.MAX_STALL.toMinutes() + " minutes: "
                    + job.status().getError());
        }
        return new StoreOwnership(broker)
                .requireOwner()
                .thenCompose(_ -> catalog.listOwn())
                .thenCompose(this::resume)
                .whenComplete((_, thrown) -> {
                    boolean isPermanent = Futures.cause(thrown) instanceof FailureException e
                            && (e.failure().reason() == ErrorReason.OBJECT_CORRUPT
                                    || e.failure().reason() == ErrorReason.OBJECT_STORE_NOT_CONFIGURED);
                    permanentFailures = isPermanent ? permanentFailures + 1 : 0;
                });
    }

    @Override
    public void stop() {
        if (lastCut != null) {
            lastCut.discard();
        }
    }

    private static List<PartitionBackupSummary> partitions(BackupContents contents) {
        return contents.getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .toList();
    }

    private CompletableFuture<Void> resume(BackupCatalog.Listing own) {
        Optional<BackupManifest> published = own.unknown().stream()
                .filter(one -> one.getBackup().getBackupId().equals(backupId))
                .findFirst();
        if (published.isPresent()) {
            // Its second copy may be missing.
            return catalog.publish(published.get()).thenCompose(_ -> complete(published.get()));
        }
        if (job.stored().hasManifest() || wasRecovered()) {
            return publish();
        }
        CompletableFuture<Uploaded> data = uploaded == null
                ? readParent().thenCompose(this::cutAndUpload)
                : CompletableFuture.completedFuture(uploaded);
        return data.thenCompose(result -> {
                    uploaded = result;
                    job.phase("writing the manifest");
                    return broker.store(ObjectStorage.Pool.CONTROL, store -> writeContents(store, result, own))
                            .thenCompose(manifest -> checkAndCommit(manifest, result.cut.warnings()));
                })
                .thenCompose(_ -> publish());
    }

    /**
     * The brokers have uploaded to the stores that they see. So every node must see the last object, and the controller
     * all of them.
     */
    private CompletableFuture<Void> checkAndCommit(BackupManifest manifest, List<String> warnings) {
        job.phase("checking objects");
        Set<String> doubtful =
                ScrubChanges.keys(broker.metadata().image().backups().scrub());

        var checked = new AtomicLong();
        Runnable onChecked = () -> {
            if (checked.incrementAndGet() > mostChecked) {
                mostChecked = checked.get();
                job.progressed();
            }
        };
        var check = new StoreCheck(
                broker, new StoreCheck.Scope(_ -> true, doubtful::contains, job::isActive, _ -> onChecked.run()));
        return broker.thread()
                .adopt(broker.objects().requireShared(manifest.getContents()))
                .exceptionallyCompose(thrown -> Futures.failed(ObjectStoreFailures.of(thrown)))
                .thenCompose(_ -> check.candidate(manifest))
                .thenCompose(_ -> Futures.of(() -> lostRanges(check)))
                .thenCompose(lost -> {
                    job.phase("checking locks");
                    var locks =
                            new BackupLocks(broker, manifest, key -> !check.isCorrupt(key), job::isActive, onChecked);
                    return locks.extend()
                            .thenCompose(protection -> commit(
                                    manifest.toBuilder().setProtection(protection),
                                    Stream.concat(warnings.stream(), locks.warning().stream())
                                            .toList(),
                                    lost,
                                    check));
                });
    }

    /**
     * Records that the topic itself has lost make the backup a partial one, since they would otherwise prevent all
     * backups.
     */
    private LostRanges lostRanges(StoreCheck check) throws FailureException {
        var lost = new LostRanges();
        for (ObjectCorruption finding : check.findings()) {
            broker.objects().suspect(finding.getKey());
            if (finding.getOnlyCopy()) {
                lost.add(LostRanges.of(finding));
            } else if (finding.getLastSequence() > 0) {
                uploaded = null;
                captures.clear();
                sharesObjects &= ObjectKeys.SegmentKey.parse(finding.getKey()).isPresent();
                throw new FailureException(
                        ErrorReason.OBJECT_CORRUPT, finding.getProblem() + "; see `balsa cluster health`");
            }
        }
        return lost;
    }

    /** The first manifest stands, so that every controller writes the same bytes. */
    private CompletableFuture<Void> commit(
            BackupManifest.Builder checked, List<String> warnings, LostRanges lost, StoreCheck check) {
        if (!lost.isEmpty()) {
            checked.getBackupBuilder().setCondition(BackupCondition.BACKUP_CONDITION_CORRUPT);
        }
        BackupJob described = lost.addTo(
                job.stored().getJob().toBuilder().addAllWarnings(warnings).build());
        return job.update(
                stored -> stored.hasManifest()
                        ? stored
                        : stored.toBuilder()
                                .setManifest(checked)
                                .setJob(described)
                                .build(),
                new ControllerCommand.ChangeBackups(image -> image.backups().withScrub(check::addRepairs)));
    }

    /** A parent that is missing or corrupt only makes the backup a full one. */
    private CompletableFuture<BackupContents> readParent() {

        return broker.metadata()
                .image()
                .backups()
                .backup(job.stored().getParentId())
                .filter(_ -> sharesObjects)
                .map(parent -> broker.store(ObjectStorage.Pool.CONTROL, store -> {
                    try {
                        return StoredObjects.read(store, parent.getContents(), BackupContents.parser());
                    } catch (ObjectStoreException e) {
                        if (e.isMissingOrCorrupt()) {
                            return BackupContents.getDefaultInstance();
                        }
                        throw e;
                    }
                }))
                .orElse(CompletableFuture.completedFuture(BackupContents.getDefaultInstance()));
    }

    private CompletableFuture<Uploaded> cutAndUpload(BackupContents parent) {
        long pauseMs = lastCut == null ? 0 : PAUSE_PER_HOLD * lastCut.holdMs();
        var cut = new BackupCut(broker, job, lastCut);
        lastCut = cut;
        return job.delay(pauseMs)
                .thenCompose(_ -> cut.take())
                .thenCompose(_ -> new CutUpload(broker, job, cut, parent, captures).run())
                .whenComplete((_, _) -> cut.discard())
                .thenApply(contents -> new Uploaded(cut, contents));
    }

    private BackupManifest writeContents(ObjectStore store, Uploaded data, BackupCatalog.Listing own)
            throws IOException {
        BackupCut cut = data.cut;
        StoredObject metadata = StoredObjects.write(
                store,
                prefix + cut.id() + ".metadata",
                MetadataExport.of(cut.image()).toByteArray());
        BackupContents contents =
                data.contents.toBuilder().setMetadata(metadata).build();
        StoredObject root = StoredObjects.write(store, prefix + cut.id() + ".contents", contents.toByteArray());
        List<PartitionBackupSummary> partitions = partitions(contents);
        long sizeBytes = partitions.stream()
                .mapToLong(PartitionBackupSummary::getSizeBytes)
                .sum();
        long uploadedBytes = partitions.stream()
                .mapToLong(PartitionBackupSummary::getUploadedBytes)
                .sum();
        BackupManifest.Builder manifest = BackupManifest.newBuilder().setContents(root);
        for (NeededObject needed : NeededObject.ofCluster(manifest.build(), contents)) {
            StoredObject object = needed.object();
            sizeBytes += object.getSizeBytes();
            uploadedBytes += object.getKey().startsWith(prefix) ? object.getSizeBytes() : 0;
        }
        // The metadata version goes back in a forced recovery.
        long afterListed = Stream.concat(broker.metadata().image().backups().backups().stream(), own.unknown().stream())
                .mapToLong(other -> other.getSequence() + 1)
                .max()
                .orElse(0);
        return manifest.setFormatVersion(StoredObjects.MANIFEST_VERSION)
                .setSequence(Math.max(afterListed, cut.image().version()))
                .setKeep(BackupSchedule.of(cut.image(), broker.config()).keep())
                .setBackup(Backup.newBuilder()
                        .setBackupId(backupId)
                        .setClusterId(broker.clusterId())
                        .setCutTimeMs(cut.timeMs())
                        .setScheduled(job.stored().getScheduled())
                        .setTopicCount(contents.getTopicsCount())
                        .setPartitionCount(partitions.size())
                        .setSizeBytes(sizeBytes)
                        .setUploadedBytes(uploadedBytes)
                        .setCommitHoldMs((int) cut.holdMs()))
                .build();
    }

    private CompletableFuture<Void> publish() {
        if (wasRecovered()) {
            return abandon("a forced recovery interrupted the backup; take a new one");
        }
        BackupManifest manifest = job.stored().getManifest();
        return catalog.publish(manifest).thenCompose(_ -> complete(manifest));
    }

    /** The job may have ended in the lost part of the metadata log, and its objects may have been deleted. */
    private boolean wasRecovered() {
        return broker.metadata().image().fenced().size() != job.stored().getFencedDirectories();
    }

    private CompletableFuture<Void> complete(BackupManifest manifest) {
        Backup backup = manifest.getBackup();
        job.progress(
                "finishing",
                backup.getSizeBytes(),
                backup.getSizeBytes(),
                backup.getPartitionCount(),
                backup.getPartitionCount());
        boolean isPartial = backup.getCondition() == BackupCondition.BACKUP_CONDITION_CORRUPT;
        return job.complete(new ControllerCommand.ChangeBackups(image -> isPartial
                ? BackupChanges.adopt(image.backups(), List.of(manifest))
                : image.backups().withBackup(manifest)));
    }

    /** An upload of the manifest may still arrive, when the garbage collector has deleted what it names. */
    private CompletableFuture<Void> abandon(String error) {
        return job.fail(
                error,
                new ControllerCommand.ChangeBackups(
                        image -> image.backups().running().orElseThrow().hasManifest()
                                ? image.backups().withAbandoned(backupId)
                                : image.backups()));
    }
}
