package dev.balsa.broker.backup;

import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ManifestListing;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.Backoff;
import dev.balsa.proto.internal.v1.CommittedLogStart;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the objects that no topic or backup needs, on the active controller. It deletes only what is dead forever, so
 * a delayed deletion or a deposed controller does no harm. Control thread only.
 */
public final class GarbageCollector {
    /** For so long a deleted topic must have had no objects, since an abandoned upload may still arrive. */
    static final Duration DELETED_TOPIC_GRACE = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(GarbageCollector.class);
    private static final long MIN_RETRY_MS = 1_000;
    private static final int MAX_FORGOTTEN_TOPICS = 1_000;
    private static final int FAILURES_BEFORE_REPORT = 3;

    /** Asks any broker, including this one, about its replicas. Non-blocking. */
    public interface LogStarts {
        CompletableFuture<List<CommittedLogStart>> find(int brokerId, List<Long> groupIds);
    }

    /** Changes when there may be new garbage, apart from that of retention. */
    private record Trigger(
            int term,
            List<StoredBackupJob> jobs,
            List<String> deletedBackups,
            List<String> unfinishedDeletions,
            long deletedTopics,
            long takeover,
            int fences) {}

    /** Records that a running backup may have captured before their deletion. Later backups cannot have them. */
    private record Deferred(DeletedRecords records, String backupId) {}

    private final BackupDependencies broker;
    private final LogStarts logStarts;
    private final ObjectSweep backupData;
    private final ObjectSweep tiered;
    private final OwnershipKeeper ownership;
    private final Map<UUID, Long> emptySinceNanos = new TreeMap<>();
    private @Nullable Trigger handled;
    private @Nullable Deferred deferred;
    private long countedVersion = -1;
    private long deletedTopics;
    private long dueNanos;
    private long tieredKeysHash;
    private boolean hasTieredTopics;
    private int failures;
    private boolean isRunning;
    private volatile Optional<Problem> problem = Optional.empty();

    public GarbageCollector(BackupDependencies broker, LogStarts logStarts) {
        this.broker = broker;
        this.logStarts = logStarts;
        this.ownership = new OwnershipKeeper(broker);
        this.backupData = new ObjectSweep(broker, broker.objects().keys().backupData());
        this.tiered = new ObjectSweep(broker, broker.objects().keys().topics());
    }

    /** Returns why the recent passes have failed. Thread-safe. */
    Optional<Problem> problem() {
        return problem;
    }

    /** False while another copy of the cluster may still outbid this one. */
    public boolean mayDelete() {
        return ownership.mayCollect();
    }

    /** Starts a pass if one is due. */
    public void tick() {
        if (broker.objects().url().isEmpty() || ownership.isUpdating()) {
            return;
        }
        MetadataImage image = broker.metadata().image();
        int term = broker.controller().leadingTerm();
        if (isRunning) {
            if (term != 0 && !image.isStoreFrozen()) {
                ownership.poll(image, /* isCollecting= */ true);
            }
            return;
        }
        if (term == 0 || !image.isInitialized() || image.isStoreFrozen()) {
            deferred = null;
            emptySinceNanos.clear();
            failures = 0;
            problem = Optional.empty();
            return;
        }
        if (countedVersion != image.version()) {
            countedVersion = image.version();
            hasTieredTopics = image.hasTieredTopics();
            deletedTopics = image.tieredTopics().stream()
                    .filter(id -> image.topic(id) == null)
                    .count();
        }
        if (!hasTieredTopics && !hasBackups(image)) {
            problem = Optional.empty();
            return;
        }
        var trigger = new Trigger(
                term,
                image.backups().jobs(),
                image.backups().deleted(),
                image.backups().deleting(),
                deletedTopics,
                StoreOwnership.takeover(image),
                image.fenced().size());
        if (!trigger.equals(handled) || broker.clock().nanos() - dueNanos >= 0) {
            if (handled == null
                    || handled.term() != term
                    || handled.takeover() != trigger.takeover()
                    || handled.fences() != trigger.fences()) {
                ownership.restart(image);
            } else if (!trigger.equals(handled)) {
                ownership.onActivity();
            }
            handled = trigger;
            isRunning = true;
            var _ = broker.thread()
                    .start(() -> runPass(image))
                    .whenCompleteAsync((_, thrown) -> onPassEnded(thrown), broker.thread());
        } else {
            ownership.poll(image, /* isCollecting= */ false);
        }
    }

    /** Continues if the ownership epoch cannot be written, since a full store depends on deletions. */
    private CompletableFuture<Void> runPass(MetadataImage start) {
        CompletableFuture<Void> renewed = ownership.update(start);
        return renewed.thenCompose(_ -> markEndOfManifests())
                .exceptionally(_ -> null)
                .thenCompose(_ ->
                        broker.thread().inBatches(start.backups().deleting(), 1, new BackupRemoval(broker)::remove))
                .thenCompose(_ -> new StoreOwnership(broker).requireMayDelete())
                .thenCompose(image -> ownership.mayCollect()
                        ? CompletableFuture.allOf(collectBackups(image), collectTiered(image), renewed)
                        : renewed);
    }

    /** A sweep needs this object, and may first be due when the store is full. */
    private CompletableFuture<Boolean> markEndOfManifests() {
        return broker.store(ObjectStorage.Pool.CONTROL, store -> {
            ManifestListing.markEnd(store, broker.objects().keys());
            return true;
        });
    }

    private static boolean hasBackups(MetadataImage image) {
        BackupState state = image.backups();
        return !state.jobs().isEmpty()
                || !state.deleted().isEmpty()
                || !state.backups().isEmpty();
    }

    private CompletableFuture<Void> collectBackups(MetadataImage image) {
        if (!hasBackups(image)) {
            return CompletableFuture.completedFuture(null);
        }
        // A delayed upload can create the manifest of an abandoned backup that has no data left.
        return backupData.readManifests(image.backups()).thenCompose(_ -> backupData.run(image, _ -> true));
    }

    private CompletableFuture<Void> collectTiered(MetadataImage image) {
        Deferred earlier = deferred;
        if (earlier == null || !earlier.records().image().fenced().equals(image.fenced())) {
            return collectDeleted(image);
        }
        return BackupChanges.isBeingTaken(image.backups(), earlier.backupId())
                ? CompletableFuture.completedFuture(null)
                : sweep(earlier.records()).thenCompose(_ -> collectDeleted(image));
    }

    private CompletableFuture<Void> collectDeleted(MetadataImage image) {
        deferred = null;
        CompletableFuture<Set<String>> unlisted =
                image.hasTieredTopics() ? findUnlisted(image) : CompletableFuture.completedFuture(Set.of());
        return unlisted.thenCompose(keys -> broker.thread().adopt(DeletedRecords.collect(image, logStarts, keys)))
                .thenCompose(records -> records.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : broker.readImage().thenCompose(after -> sweepOrDefer(records, after)));
    }

    private CompletableFuture<Set<String>> findUnlisted(MetadataImage image) {
        var unlisted = new UnlistedObjects(broker, image);
        return unlisted.find().thenApply(keys -> {
            // The metadata does not show the uploads of tiered segments.
            if (tieredKeysHash != unlisted.keysHash()) {
                tieredKeysHash = unlisted.keysHash();
                ownership.onActivity();
            }
            return keys;
        });
    }

    private CompletableFuture<Void> sweepOrDefer(DeletedRecords records, MetadataImage after) {
        deferred = after.backups()
                .running()
                .filter(job -> !job.hasRestore())
                .map(job -> new Deferred(records, job.getJob().getBackupId()))
                .orElse(null);
        return deferred == null ? sweep(records) : CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Void> sweep(DeletedRecords records) {
        Set<UUID> empty = new TreeSet<>(records.deletedTopics());
        return tiered.run(records.image(), key -> {
                    Optional<ObjectKeys.SegmentKey> segment = ObjectKeys.SegmentKey.parse(key);
                    segment.ifPresent(found -> empty.remove(found.topicId()));
                    return segment.filter(records::contains).isPresent()
                            || records.unlisted().contains(key);
                })
                .thenCompose(_ -> forgetEmptyTopics(empty));
    }

    private CompletableFuture<Void> forgetEmptyTopics(Set<UUID> empty) {
        long nowNanos = broker.clock().nanos();
        emptySinceNanos.keySet().retainAll(empty);
        empty.forEach(id -> emptySinceNanos.putIfAbsent(id, nowNanos));
        List<UUID> expired = emptySinceNanos.entrySet().stream()
                .filter(since -> nowNanos - since.getValue() >= DELETED_TOPIC_GRACE.toNanos())
                .map(Map.Entry::getKey)
                .limit(MAX_FORGOTTEN_TOPICS)
                .toList();
        return expired.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : broker.submit(new ControllerCommand.ForgetDeletedTopics(expired));
    }

    private void onPassEnded(@Nullable Throwable thrown) {
        isRunning = false;
        long delayMs = broker.config().get(BackupKeys.GC_INTERVAL_MS);
        if (thrown == null) {
            failures = 0;
            problem = Optional.empty();
        } else {
            Failure cause = Futures.failure(thrown);
            delayMs = Backoff.exponential(MIN_RETRY_MS, delayMs, ++failures);
            // An election may outlast the first retries.
            if (failures >= FAILURES_BEFORE_REPORT * (cause.reason() == ErrorReason.NO_LEADER ? 2 : 1)) {
                String message = "unneeded objects are not being deleted: " + cause.message()
                        + (cause.reason() == ErrorReason.OBJECT_CORRUPT
                                ? "; put the object back, or delete the backup that `balsa backup list` shows as corrupt"
                                : "");
                if (problem.isEmpty()) {
                    LOG.warn("{}", message);
                }
                problem = Optional.of(BackupHealth.warning(StoreMaintenanceHealth.OBJECTS_NOT_DELETED, message));
            }
        }
        dueNanos = broker.clock().nanos() + ownership.limitDelayNanos(TimeUnit.MILLISECONDS.toNanos(delayMs));
    }
}
