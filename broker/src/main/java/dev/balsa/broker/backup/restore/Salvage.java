package dev.balsa.broker.backup.restore;

import dev.balsa.broker.backup.LostRanges;
import dev.balsa.broker.backup.NeededObject;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.internal.v1.TopicBackup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.LostRange;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The first step of a restore: checks its objects, rebuilds or leaves out the corrupt ones, and checks that the brokers
 * can hold the result. It changes no metadata. Control thread only, and for one use.
 */
final class Salvage {
    private static final int MAX_WARNINGS = 10;

    /** Receives the bytes and the number of partitions that have been checked. */
    interface Progress {
        void update(long bytes, int partitions);
    }

    private final RestoreDependencies dependencies;
    private final RestoreTasks tasks;
    private final StoredBackupJob job;
    private final RestorePlan plan;
    private final Progress progress;
    private final LostRanges lost = new LostRanges();
    private final Set<String> warnings = new LinkedHashSet<>();
    private final Map<PartitionId, PartitionSalvage.Result> results = new HashMap<>();
    private final Set<StoredObject> lostRows = new HashSet<>();
    private long checkedBytes;
    private Optional<String> corruption = Optional.empty();

    Salvage(
            RestoreDependencies dependencies,
            RestoreTasks tasks,
            StoredBackupJob job,
            RestorePlan plan,
            Progress progress) {
        this.dependencies = dependencies;
        this.tasks = tasks;
        this.job = job;
        this.plan = plan;
        this.progress = progress;
    }

    /** Whether it downloads every object. Otherwise a corrupt one fails the restore when that comes to it. */
    boolean readsAll() {
        return job.getRestore().getPartial() || job.getRestore().getDryRun();
    }

    /** Returns the table of contents that replaces the backup's, if there is one. */
    CompletableFuture<Optional<StoredObject>> run() {
        return checkRows(plan.groups(), "the offsets of some groups")
                .thenCompose(_ -> checkRows(plan.transactions(), "some transactional ids"))
                .thenCompose(_ -> tasks.forEach(
                        plan.partitions(),
                        RestoreTasks.PARALLELISM,
                        partition -> new PartitionSalvage(this, tasks, job.getRestore(), partition)
                                .run()
                                .thenCompose(result -> onSalvaged(partition, result))))
                .thenCompose(_ -> tasks.run(() -> new SpaceCheck(dependencies)
                        .require(plan, partition -> result(partition).localBytes())))
                .thenCompose(_ -> requireRoomInStore())
                .thenCompose(_ -> stageContents());
    }

    /** Adds the losses and the warnings. */
    BackupJob describe(BackupJob restore) {
        return lost.addTo(restore).toBuilder().addAllWarnings(warnings).build();
    }

    boolean hasLost() {
        return !lost.isEmpty();
    }

    /**
     * Corruption that a dry run has found only by its download, so that the restore itself would not rebuild the
     * object.
     */
    Optional<String> corruption() {
        return corruption;
    }

    void onCorrupt(String problem) {
        corruption = Optional.of(problem);
    }

    /** @throws FailureException unless the restore may go on without the range */
    void lose(LostRange range) throws FailureException {
        if (!readsAll()) {
            throw new FailureException(ErrorReason.OBJECT_CORRUPT, "cannot restore " + LostRanges.describe(range));
        }
        record(range);
    }

    void record(LostRange range) {
        if (range.getTopic().isEmpty() || range.getStartOffset() < range.getEndOffset()) {
            lost.add(range);
        }
    }

    void warn(String warning) {
        if (warnings.size() < MAX_WARNINGS) {
            warnings.add(warning);
        }
    }

    void onChecked(long bytes) {
        checkedBytes += bytes;
        progress.update(checkedBytes, results.size());
    }

    long cutTimeMs() {
        return job.getManifest().getBackup().getCutTimeMs();
    }

    private CompletableFuture<Void> checkRows(List<StoredObject> objects, String content) {
        return tasks.forEach(
                objects,
                RestoreTasks.PARALLELISM,
                object -> tasks.onStore(store -> store.findCorruption(object, readsAll()))
                        .thenCompose(corruption -> Futures.of(() -> {
                            if (corruption.isPresent()) {
                                lose(NeededObject.ofCluster(object).lost(content + ": " + corruption.get()));
                                lostRows.add(object);
                            }
                            return corruption;
                        })));
    }

    private CompletableFuture<Void> onSalvaged(RestorePlan.Partition partition, PartitionSalvage.Result result) {
        results.put(partition.id(), result);
        onChecked(0);
        BatchLimit limit = dependencies.brokers().stream()
                .map(dependencies.batchLimits()::apply)
                .reduce(BatchLimit.HIGHEST, BatchLimit::min);
        return result.maxBatchBytes() > limit.maxBytes()
                ? Futures.failed(limit.exceededBy(partition.id() + ": ", result.maxBatchBytes()))
                : CompletableFuture.completedFuture(null);
    }

    /** A directory store may share its file system with a broker. */
    private CompletableFuture<Void> requireRoomInStore() {
        long neededBytes = results.values().stream()
                .mapToLong(PartitionSalvage.Result::tieredBytes)
                .sum();
        if (neededBytes == 0) {
            return CompletableFuture.completedFuture(null);
        }
        return tasks.onStore(store -> store.own().spareBytes())
                .thenCompose(spareBytes -> spareBytes >= neededBytes
                        ? CompletableFuture.completedFuture(null)
                        : Futures.failed(
                                ErrorReason.INVALID_REQUEST,
                                "the restore needs " + Math.ceilDiv(neededBytes, 1 << 20)
                                        + " MiB in the object store for tiered segments, which has "
                                        + (spareBytes >> 20)
                                        + " MiB to spare; free or add space there, or restore fewer topics"));
    }

    private PartitionSalvage.Result result(RestorePlan.Partition partition) {
        return Objects.requireNonNull(results.get(partition.id()));
    }

    private CompletableFuture<Optional<StoredObject>> stageContents() {
        BackupContents original = plan.contents();
        BackupContents.Builder contents = original.toBuilder().clearGroups().clearTransactions();
        original.getGroupsList().stream()
                .filter(rows -> !lostRows.contains(rows))
                .forEach(contents::addGroups);
        original.getTransactionsList().stream()
                .filter(rows -> !lostRows.contains(rows))
                .forEach(contents::addTransactions);
        Map<String, TopicBackup.Builder> topics = new HashMap<>();
        contents.getTopicsBuilderList().forEach(topic -> topics.put(topic.getTopicId(), topic));
        for (RestorePlan.Partition partition : plan.partitions()) {
            Objects.requireNonNull(topics.get(partition.stored().getTopicId()))
                    .getPartitionsBuilder(partition.id().partition())
                    .setDescription(result(partition).description());
        }
        BackupContents salvaged = contents.build();
        return salvaged.equals(original)
                ? CompletableFuture.completedFuture(Optional.empty())
                : tasks.requireOwnStore("leave out lost objects")
                        .thenCompose(_ -> tasks.onStore(
                                store -> Optional.of(store.stage("salvaged", ".contents", salvaged.toByteArray()))));
    }
}
