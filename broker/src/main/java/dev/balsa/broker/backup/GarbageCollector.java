package dev.balsa.broker.backup;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.CommittedLogStart;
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
    static final Duration TOMBSTONE_GRACE = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(GarbageCollector.class);
    private static final long MIN_RETRY_MS = 1_000;
    private static final int MAX_REMOVED_TOMBSTONES = 1_000;
    private static final int FAILURES_BEFORE_REPORT = 3;
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Asks any broker, including this one, about its replicas. Non-blocking. */
    public interface LogStarts {
        CompletableFuture<List<CommittedLogStart>> find(int brokerId, List<Long> groupIds);
    }

    /** Changes when there may be new garbage, apart from that of retention. */
    private record Trigger(int term, long backupRevision, long tombstones) {}

    /** Records that a running backup may have captured before their deletion. Later backups cannot have them. */
    private record Deferred(DeletedRecords records, String backupId, long metadataVersion) {}

    private final BackupDependencies broker;
    private final LogStarts logStarts;
    private final ObjectSweep backupData;
    private final ObjectSweep tiered;
    private final Map<UUID, Long> emptySinceNanos = new TreeMap<>();
    private @Nullable Trigger handled;
    private @Nullable Deferred deferred;
    private long countedVersion = -1;
    private long tombstones;
    private long dueNanos;
    private int failures;
    private boolean isRunning;
    private volatile String failure = "";

    public GarbageCollector(BackupDependencies broker, LogStarts logStarts) {
        this.broker = broker;
        this.logStarts = logStarts;
        this.backupData = new ObjectSweep(broker, broker.objects().keys().backupData());
        this.tiered = new ObjectSweep(broker, broker.objects().keys().topics());
    }

    /** Why the recent passes have failed, or an empty string. Thread-safe. */
    public String failure() {
        return failure;
    }

    /** Starts a pass if one is due. */
    public void tick() {
        if (isRunning || broker.objects().url().isEmpty()) {
            return;
        }
        MetadataImage image = broker.metadata().image();
        int term = broker.controller().leadingTerm();
        if (term == 0 || image.featureLevel() < FeatureLevel.OBJECT_STORAGE) {
            deferred = null;
            emptySinceNanos.clear();
            failures = 0;
            failure = "";
            return;
        }
        if (countedVersion != image.version()) {
            countedVersion = image.version();
            tombstones = image.tieredTopics().stream()
                    .filter(id -> image.topic(id) == null)
                    .count();
        }
        var trigger = new Trigger(term, image.backups().revision(), tombstones);
        if (!trigger.equals(handled) || broker.clock().nanos() - dueNanos >= 0) {
            handled = trigger;
            isRunning = true;
            var _ = broker.thread()
                    .start(() -> CompletableFuture.allOf(collectBackups(image), collectTiered(image)))
                    .whenCompleteAsync((_, thrown) -> onPassEnded(thrown), broker.thread());
        }
    }

    private CompletableFuture<Void> collectBackups(MetadataImage image) {
        if (image.backups().jobs().isEmpty() && image.backups().deleted().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        // A delayed upload can bring back the manifest of a backup that has no data left.
        return backupData.readManifests(image.backups()).thenCompose(_ -> backupData.run(image, _ -> true));
    }

    private CompletableFuture<Void> collectTiered(MetadataImage image) {
        Deferred earlier = deferred;
        if (earlier == null || !earlier.records().image().fenced().equals(image.fenced())) {
            return collectDeleted(image);
        }
        return BackupChanges.isBeingTaken(image.backups(), earlier.backupId())
                        || image.version() < earlier.metadataVersion()
                ? CompletableFuture.completedFuture(null)
                : sweep(earlier.records()).thenCompose(_ -> collectDeleted(image));
    }

    private CompletableFuture<Void> collectDeleted(MetadataImage image) {
        deferred = null;
        return broker.thread()
                .adopt(DeletedRecords.collect(image, logStarts))
                .thenCompose(records -> records.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : tiered.readImage().thenCompose(after -> sweepOrDefer(records, after)));
    }

    private CompletableFuture<Void> sweepOrDefer(DeletedRecords records, MetadataImage after) {
        deferred = after.backups()
                .running()
                .filter(job -> !job.hasRestore())
                .map(job -> new Deferred(records, job.getJob().getBackupId(), after.version()))
                .orElse(null);
        return deferred == null ? sweep(records) : CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Void> sweep(DeletedRecords records) {
        Set<UUID> empty = new TreeSet<>(records.tombstones());
        return tiered.run(records.image(), key -> {
                    Optional<ObjectKeys.SegmentKey> segment =
                            broker.objects().keys().parseSegment(key);
                    segment.ifPresent(found -> empty.remove(found.topicId()));
                    return segment.filter(records::contains).isPresent();
                })
                .thenCompose(_ -> expireTombstones(empty));
    }

    private CompletableFuture<Void> expireTombstones(Set<UUID> empty) {
        long nowNanos = broker.clock().nanos();
        emptySinceNanos.keySet().retainAll(empty);
        empty.forEach(id -> emptySinceNanos.putIfAbsent(id, nowNanos));
        List<UUID> expired = emptySinceNanos.entrySet().stream()
                .filter(since -> nowNanos - since.getValue() >= TOMBSTONE_GRACE.toNanos())
                .map(Map.Entry::getKey)
                .limit(MAX_REMOVED_TOMBSTONES)
                .toList();
        return expired.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : broker.thread()
                        .adopt(broker.controller()
                                .submit(new ControllerCommand.RemoveTombstones(expired), nowNanos + TIMEOUT_NANOS))
                        .thenAccept(_ -> {});
    }

    private void onPassEnded(@Nullable Throwable thrown) {
        isRunning = false;
        long delayMs = broker.config().get(BrokerKeys.OBJECT_STORE_GC_INTERVAL_MS);
        if (thrown == null) {
            failures = 0;
            failure = "";
        } else {
            Failure cause = Futures.failure(thrown);
            delayMs = Math.min(delayMs, MIN_RETRY_MS << Math.min(failures++, 20));
            if (failures >= FAILURES_BEFORE_REPORT && cause.reason() != ErrorReason.NO_LEADER) {
                boolean isNew = failure.isEmpty();
                failure = "unneeded objects are not being deleted: " + cause.message()
                        + (cause.reason() == ErrorReason.OBJECT_CORRUPT
                                ? "; find the damaged backup with `balsa backup verify`, and delete it"
                                : "");
                if (isNew) {
                    LOG.warn("{}", failure);
                }
            }
        }
        dueNanos = broker.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    }
}
