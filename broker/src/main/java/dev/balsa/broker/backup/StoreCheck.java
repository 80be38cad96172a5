package dev.balsa.broker.backup;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.ObjectCorruption;
import dev.balsa.proto.internal.v1.ScrubState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the objects of a {@link StoreWalk}, repairs the missing or corrupt ones, and collects those beyond repair.
 * Control thread only, and for one use.
 */
final class StoreCheck implements StoreWalk.Visitor {
    private static final Logger LOG = LoggerFactory.getLogger(StoreCheck.class);
    private static final int WIDTH = 2;
    private static final int MAX_FINDINGS = 10_000;

    /** From this many tiered objects on, a listing costs less than a request for each. */
    private static final int MIN_LISTED = 50;

    /**
     * @param partitions selects by {@code <topic id>/<partition>}
     * @param reads selects the keys to download; the other objects only have to exist with their sizes
     * @param isWanted ends the check once it is false
     * @param onChecked gets the bytes that the check of an object has downloaded
     */
    record Scope(
            Predicate<String> partitions, Predicate<String> reads, BooleanSupplier isWanted, LongConsumer onChecked) {}

    private final BackupDependencies broker;
    private final Scope scope;
    private final ObjectRepair repair;
    private final StoreWalk walk;
    private final Map<String, ObjectCorruption.Builder> findings = new LinkedHashMap<>();
    private final Set<String> corruptPartitions = new HashSet<>();
    private final Set<String> surviving = new HashSet<>();
    private final Set<String> unwanted = new HashSet<>();
    private final ObjectCorruption.Builder overflow = ObjectCorruption.newBuilder();
    private long candidateSequence;
    private long repaired;
    private @Nullable String repairedProblem;

    StoreCheck(BackupDependencies broker, Scope scope) {
        this.broker = broker;
        this.scope = scope;
        this.repair = new ObjectRepair(broker);
        this.walk = new StoreWalk(broker, this, WIDTH);
    }

    /** Checks the tiered topics and all backups. */
    CompletableFuture<?> all() {
        List<BackupManifest> backups = broker.metadata().image().backups().backups();
        return walk.topics().thenCompose(_ -> walk.backups(backups));
    }

    /** Checks a backup that has yet to be published. */
    CompletableFuture<?> candidate(BackupManifest manifest) {
        candidateSequence = manifest.getSequence();
        return walk.backups(List.of(manifest));
    }

    /** Checks the objects of a backup that another one lacks. */
    CompletableFuture<?> difference(BackupManifest manifest, BackupManifest other) {
        return walk.skip(other).thenCompose(_ -> walk.backups(List.of(manifest)));
    }

    List<ObjectCorruption> findings() {
        return findings.values().stream().map(ObjectCorruption.Builder::build).toList();
    }

    /** Whether the object is missing or corrupt after the repairs. False for findings beyond the limit. */
    boolean isCorrupt(String key) {
        // The index of a lost segment is no finding of its own.
        return Stream.of(Optional.of(key), ObjectKeys.SegmentKey.parse(key).map(ObjectKeys.SegmentKey::logKey))
                .flatMap(Optional::stream)
                .anyMatch(findings::containsKey);
    }

    /** Sums up further findings; the default instance if there are none. */
    ObjectCorruption overflow() {
        return overflow.build();
    }

    Map<String, Failure> unlisted() {
        return walk.unlisted();
    }

    /** Adds the repairs, so that health warns of them. */
    ScrubState.Builder addRepairs(ScrubState.Builder scrub) {
        return repairedProblem == null
                ? scrub
                : scrub.setRepaired(scrub.getRepaired() + repaired)
                        .setRepairedProblem(repairedProblem)
                        .setRepairedAtMs(broker.clusterClock().now().estimateMs());
    }

    @Override
    public boolean wants(long sequence, String partition) {
        return partition.isEmpty() || scope.partitions.test(partition);
    }

    @Override
    public boolean revisits(String partition) {
        return corruptPartitions.contains(partition);
    }

    @Override
    public CompletableFuture<?> visit(long sequence, List<NeededObject> objects, Set<String> shared) {
        List<NeededObject> fresh = new ArrayList<>();
        for (NeededObject needed : objects) {
            ObjectCorruption.Builder known = findings.get(needed.key());
            if (known != null && !surviving.contains(needed.key())) {
                addBackup(known, sequence);
            } else if (known == null && (!shared.contains(needed.key()) || unwanted.remove(needed.key()))) {
                fresh.add(needed);
            }
        }
        return listed(fresh).thenCompose(present -> {
            fresh.removeIf(needed -> !scope.reads.test(needed.key())
                    && present.contains(
                            new ObjectStore.Listed(needed.key(), needed.object().getSizeBytes())));
            // An index is rebuilt from its segment, so that is repaired first.
            Map<Boolean, List<NeededObject>> isIndex = fresh.stream()
                    .collect(Collectors.partitioningBy(needed -> needed.role() == NeededObject.Role.INDEX));
            return check(sequence, isIndex.getOrDefault(false, List.of()))
                    .thenCompose(_ -> check(sequence, isIndex.getOrDefault(true, List.of())));
        });
    }

    @Override
    public CompletableFuture<?> visitManifest(BackupManifest manifest) {
        if (manifest.getSequence() == candidateSequence) {
            return CompletableFuture.completedFuture(null);
        }
        byte[] content = StoredObjects.encode(manifest);
        String key = broker.objects().keys().manifest(manifest.getBackup().getBackupId());
        // A copy of this cluster must not bring back what the original has deleted.
        Function<NeededObject, CompletableFuture<ObjectRepair.Outcome>> upload = needed -> new StoreOwnership(broker)
                .requireOwner()
                .thenCompose(_ -> repair.upload(needed.object(), ByteString.copyFrom(content)))
                .exceptionally(_ -> ObjectRepair.Outcome.SURVIVES);
        return broker.thread()
                .inBatches(
                        NeededObject.ofCluster(StoredObjects.describe(key, content))
                                .copies()
                                .toList(),
                        1,
                        needed -> check(manifest.getSequence(), needed, upload));
    }

    /** A listing may omit objects, so it only spares the requests for those that it has. */
    private CompletableFuture<Set<ObjectStore.Listed>> listed(List<NeededObject> objects) {
        List<String> keys = objects.stream()
                .filter(needed ->
                        needed.role() == NeededObject.Role.SEGMENT || needed.role() == NeededObject.Role.INDEX)
                .map(NeededObject::key)
                .filter(scope.reads.negate())
                .toList();
        if (keys.size() < MIN_LISTED) {
            return CompletableFuture.completedFuture(Set.of());
        }
        String folder = keys.getFirst().substring(0, keys.getFirst().lastIndexOf('/') + 1);
        return broker.store(ObjectStorage.Pool.SCRUB, store -> Set.copyOf(StoredObjects.list(store, folder)));
    }

    private CompletableFuture<?> check(long sequence, List<NeededObject> objects) {
        return broker.thread().inBatches(objects, WIDTH, needed -> check(sequence, needed, repair::repair));
    }

    private CompletableFuture<Void> check(
            long sequence,
            NeededObject needed,
            Function<NeededObject, CompletableFuture<ObjectRepair.Outcome>> remedy) {
        if (!scope.isWanted.getAsBoolean()) {
            return Futures.failed(Failures.noLeader("this broker no longer checks the object store"));
        }
        boolean reads = scope.reads.test(needed.key()) || needed.role() == NeededObject.Role.METADATA;
        return broker.store(ObjectStorage.Pool.SCRUB, store -> inspect(store, needed, reads))
                .thenCompose(finding -> {
                    scope.onChecked.accept(reads ? needed.object().getSizeBytes() : 0);
                    return finding.isEmpty()
                            ? CompletableFuture.completedFuture(null)
                            : isNeeded(sequence, needed)
                                    .thenCompose(isNeeded -> isNeeded
                                            ? remedy.apply(needed)
                                                    .thenAccept(outcome ->
                                                            onOutcome(sequence, needed, finding.get(), outcome))
                                            : CompletableFuture.completedFuture(null));
                });
    }

    /** Reads a corrupt object twice, since the fault may have been in the response. Blocks. */
    private static Optional<ObjectCorruption.Builder> inspect(ObjectStore store, NeededObject needed, boolean reads)
            throws IOException {
        if (StoredObjects.findCorruption(store, needed.object(), reads).isEmpty()) {
            return Optional.empty();
        }
        Optional<String> absence = StoredObjects.findCorruption(store, needed.object(), /* reads= */ false);
        return (absence.isPresent() ? absence : StoredObjects.findCorruption(store, needed.object(), reads))
                .map(problem -> ObjectCorruption.newBuilder()
                        .setKey(needed.key())
                        .setProblem(problem)
                        .setTopic(needed.topic())
                        .setPartition(needed.partition())
                        .setStartOffset(needed.startOffset())
                        .setEndOffset(needed.endOffset())
                        .setNeedsReading(absence.isEmpty()));
    }

    /** The garbage collector may have deleted the object since the walk came to it. */
    private CompletableFuture<Boolean> isNeeded(long sequence, NeededObject needed) {
        MetadataImage image = broker.metadata().image();
        String partition = ObjectKeys.partitionOf(needed.key());
        CompletableFuture<Boolean> isNeeded = sequence == StoreWalk.TOPICS
                ? ListedSegments.partition(image, partition)
                        .map(found -> ListedSegments.ofLeader(broker, found)
                                .thenApply(listed -> listed.keys().contains(needed.key())))
                        .orElse(CompletableFuture.completedFuture(false))
                : CompletableFuture.completedFuture(sequence == candidateSequence
                        || image.backups().backups().stream().anyMatch(one -> one.getSequence() == sequence));
        return isNeeded.thenApply(result -> {
            if (!result) {
                // An older backup may still need it.
                unwanted.add(needed.key());
                corruptPartitions.add(partition);
            }
            return result;
        });
    }

    private void onOutcome(
            long sequence, NeededObject needed, ObjectCorruption.Builder finding, ObjectRepair.Outcome outcome) {
        if (outcome == ObjectRepair.Outcome.REPAIRED) {
            LOG.warn("Uploaded an object again from an intact copy, because {}", finding.getProblem());
            repaired++;
            repairedProblem = finding.getProblem();
            return;
        }
        if (outcome == ObjectRepair.Outcome.SURVIVES) {
            if (surviving.size() >= MAX_FINDINGS / 2) {
                return;
            }
            surviving.add(needed.key());
        } else if (needed.role() == NeededObject.Role.INDEX) {
            // Only a corrupt segment has no index, and that is the finding.
            String logKey =
                    ObjectKeys.SegmentKey.parse(needed.key()).orElseThrow().logKey();
            if (!findings.containsKey(logKey) && findings.size() < MAX_FINDINGS) {
                broker.objects().suspect(logKey);
            }
            return;
        } else if (ObjectKeys.otherCopy(needed.key())
                .filter(needed.key()::startsWith)
                .isPresent()) {
            // Both copies are lost, and the first one is the finding.
            return;
        } else {
            addBackup(finding.setOnlyCopy(outcome == ObjectRepair.Outcome.LOST_ONLY_COPY), sequence);
        }
        corruptPartitions.add(ObjectKeys.partitionOf(needed.key()));
        if (findings.size() < MAX_FINDINGS) {
            findings.put(needed.key(), finding);
        } else {
            // It is not remembered, so any older backup may share it.
            ScrubChanges.merge(
                    overflow,
                    finding.setFirstSequence(1)
                            .setLastSequence(sequence == StoreWalk.TOPICS ? newestSequence() : sequence)
                            .build());
        }
    }

    private long newestSequence() {
        List<BackupManifest> backups = broker.metadata().image().backups().backups();
        return backups.isEmpty() ? 0 : backups.getFirst().getSequence();
    }

    private static void addBackup(ObjectCorruption.Builder finding, long sequence) {
        if (sequence != StoreWalk.TOPICS) {
            finding.setFirstSequence(sequence).setLastSequence(Math.max(sequence, finding.getLastSequence()));
        }
    }
}
