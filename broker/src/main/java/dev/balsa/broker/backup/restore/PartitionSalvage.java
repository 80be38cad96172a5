package dev.balsa.broker.backup.restore;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.backup.LostRanges;
import dev.balsa.broker.backup.NeededObject;
import dev.balsa.broker.backup.ObjectRebuild;
import dev.balsa.broker.backup.partition.CapturedState;
import dev.balsa.broker.backup.partition.PartitionBackups;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.objectstore.ListingPages;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.partition.state.AbortedChunk;
import dev.balsa.broker.partition.state.CompactionState;
import dev.balsa.broker.partition.state.TransactionState;
import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.RemoteSegment;
import dev.balsa.proto.internal.v1.BackupChunk;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.LostRange;
import dev.balsa.proto.v1.RestoreBackupRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks the objects of one partition of a restore. If it has to rebuild or leave out any, or continues past the
 * backup, it stages a description that replaces the backup's. Control thread only, and for one use.
 */
final class PartitionSalvage {
    /**
     * @param localBytes what each replica takes on its disk
     * @param tieredBytes what is copied to the cluster's object store
     */
    record Result(StoredObject description, long localBytes, long tieredBytes, int maxBatchBytes) {}

    private final Salvage salvage;
    private final RestoreTasks tasks;
    private final RestoreBackupRequest request;
    private final RestorePlan.Partition partition;
    private final List<SourceSegment> segments = new ArrayList<>();
    private final Map<Integer, StoredObject> replaced = new HashMap<>();
    private final Set<BackupChunk> lostOfPrefix = new HashSet<>();
    private boolean isChanged;
    private Optional<String> descriptionCorruption = Optional.empty();

    PartitionSalvage(
            Salvage salvage, RestoreTasks tasks, RestoreBackupRequest request, RestorePlan.Partition partition) {
        this.salvage = salvage;
        this.tasks = tasks;
        this.request = request;
        this.partition = partition;
    }

    /** {@code <topic id>/<partition>} in the backup. */
    String name() {
        return partition.stored().getTopicId() + "/" + partition.id().partition();
    }

    /** Where the partition ended at the cut. */
    long endOffset() {
        return partition.summary().getEndOffset();
    }

    CompletableFuture<Result> run() {
        NeededObject description =
                NeededObject.description(topic(), partition.id().partition(), partition.summary());
        return tasks.onStore(store -> store.findCorruption(description.object(), /* reads= */ true))
                .thenCompose(corruption -> listSegments(corruption.isPresent())
                        .thenCompose(listed -> corruption.isEmpty()
                                ? tasks.onStore(partition::read).thenCompose(backup -> salvage(backup, listed))
                                : withoutDescription(description, corruption.get(), listed)));
    }

    private record Listed(List<NeededObject> segments, Optional<String> doubt) {}

    /** Returns the segments in the store if any of them adds to the backup, and otherwise none. */
    private CompletableFuture<List<NeededObject>> listSegments(boolean isDescriptionLost) {
        if (!request.getPastBackup() && !isDescriptionLost) {
            return CompletableFuture.completedFuture(List.of());
        }
        String folder = ObjectKeys.ofOwner(partition.summary().getDescription().getKey())
                        .topics() + name() + "/";
        return tasks.onStore(store -> {
                    var pages = new ListingPages(folder);
                    return new Listed(new ObjectRebuild(store.source()).segments(pages, topic()), pages.doubt());
                })
                .thenApply(listed -> {
                    listed.doubt.ifPresent(doubt -> salvage.warn("tiered segments may have been missed: " + doubt));
                    List<NeededObject> usable = listed.segments.stream()
                            .filter(segment -> request.getPastBackup() || segment.endOffset() <= endOffset())
                            .toList();
                    long knownOffset = isDescriptionLost ? partition.summary().getStartOffset() : endOffset();
                    if (usable.stream().allMatch(segment -> segment.endOffset() <= knownOffset)) {
                        return List.of();
                    }
                    if (!partition.topic().isTiered()) {
                        salvage.warn(
                                "the store has more records of " + topic() + ", which only a tiered topic can have;"
                                        + " restore it with --config remote.storage.enable=true");
                        return List.of();
                    }
                    return usable;
                });
    }

    /** The chunks are of no use without the transactions and the structure that the description had. */
    private CompletableFuture<Result> withoutDescription(
            NeededObject description, String corruption, List<NeededObject> listed) {
        descriptionCorruption = Optional.of(corruption);
        long startOffset = listed.isEmpty() ? endOffset() : description.startOffset();
        var empty =
                new CapturedState(List.of(), List.of(), CompactionState.NONE, RemoteSegments.NONE, SavedQueues.NONE);
        isChanged = true;
        return Futures.attempt(() -> {
                    salvage.lose(description.lost(corruption).toBuilder()
                            .setEndOffset(startOffset)
                            .build());
                    return tasks.requireOwnStore("leave out lost records");
                })
                .thenCompose(_ -> tasks.onStore(_ -> PartitionBackup.newBuilder()
                        .setTopicId(partition.stored().getTopicId())
                        .setPartition(partition.id().partition())
                        .setStartOffset(startOffset)
                        .setFirstOffset(startOffset)
                        .setEndOffset(startOffset)
                        .setTerm(Math.max(1, partition.summary().getTerm()))
                        .setAppendTimeMs(salvage.cutTimeMs())
                        .setState(PartitionBackups.encode(empty, 0, startOffset))
                        .build()))
                .thenCompose(backup -> salvage(backup, listed));
    }

    private CompletableFuture<Result> salvage(PartitionBackup backup, List<NeededObject> listed) {
        record Decoded(CapturedState state, List<NeededObject> objects) {}
        return tasks.onStore(_ -> new Decoded(CapturedState.decode(backup), NeededObject.ofPartition(topic(), backup)))
                .thenCompose(decoded -> {
                    CapturedState state = decoded.state;
                    boolean continues = !listed.isEmpty() && !state.compaction().isCompacted();
                    List<NeededObject> chunks = decoded.objects.stream()
                            .skip(2L * state.remote().segments().size())
                            .toList();
                    return requireTiering(continues || !state.remote().isEmpty())
                            .thenCompose(
                                    _ -> checkSegments(backup, state.remote().segments(), decoded.objects))
                            .thenCompose(_ -> continues
                                    ? continueThrough(listed, backup, state, chunks)
                                    : tasks.forEach(
                                                    chunks,
                                                    RestoreTasks.PARALLELISM,
                                                    chunk -> checkChunk(backup, chunk))
                                            .thenCompose(_ -> finish(backup, state, state.aborted())));
                });
    }

    private CompletableFuture<?> requireTiering(boolean hasSegments) {
        if (!hasSegments) {
            return CompletableFuture.completedFuture(null);
        }
        boolean wasTiered =
                Boolean.parseBoolean(partition.topic().configs().get(TopicOption.REMOTE_STORAGE_ENABLE.key()));
        return wasTiered && !partition.topic().isTiered()
                ? Futures.failed(
                        ErrorReason.INVALID_CONFIG,
                        "the backup has records of " + topic() + " only as tiered segments, which would be deleted;"
                                + " omit remote.storage.enable=false, and turn tiering off afterwards")
                : tasks.requireOwnStore("keep the tiered segments of " + topic());
    }

    private CompletableFuture<Void> checkSegments(
            PartitionBackup backup, List<RemoteSegment> remote, List<NeededObject> objects) {
        remote.forEach(segment -> segments.add(new SourceSegment(segment, backup.getObjects(2 * segments.size()))));
        return tasks.forEach(IntStream.range(0, remote.size()).boxed().toList(), RestoreTasks.PARALLELISM, i -> {
            NeededObject needed = objects.get(2 * i);

            // Neighbors can overlap, and a read takes the first segment that has its offset.
            long startOffset = Math.max(
                    needed.startOffset(),
                    i == 0 ? 0 : remote.get(i - 1).extent().nextOffset());
            return findCorruption(needed)
                    .thenCompose(corruption -> corruption.isEmpty()
                            ? CompletableFuture.completedFuture(null)
                            : replaceSegment(
                                            remote.get(i),
                                            needed,
                                            needed.lost(corruption.get()).toBuilder()
                                                    .setStartOffset(startOffset)
                                                    .build())
                                    .thenApply(replacement -> segments.set(i, replacement)));
        });
    }

    private CompletableFuture<SourceSegment> replaceSegment(
            RemoteSegment segment, NeededObject needed, LostRange range) {
        isChanged = true;
        return tasks.onStore(store -> store.rebuildSegment(name() + "/" + range.getStartOffset(), needed.object()))
                .thenCompose(rebuilt -> Futures.attempt(() -> {
                    if (rebuilt.isPresent()) {
                        return CompletableFuture.completedFuture(new SourceSegment(segment, rebuilt.get()));
                    }
                    salvage.lose(range);
                    return tasks.onStore(store -> SourceSegment.gap(
                            store,
                            name(),
                            range.getStartOffset(),
                            range.getEndOffset(),
                            segment.extent().lastAppendTimeMs()));
                }));
    }

    private CompletableFuture<?> checkChunk(PartitionBackup backup, NeededObject chunk) {
        return findCorruption(chunk)
                .thenCompose(corruption -> corruption.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : rebuild(chunk, corruption.get(), chunk.startOffset())
                                .thenCompose(content -> tasks.requireOwnStore("replace " + chunk.key())
                                        .thenCompose(_ -> replace(backup, chunk, content))));
    }

    private CompletableFuture<Void> replace(PartitionBackup backup, NeededObject chunk, Optional<ByteString> content) {
        isChanged = true;
        if (content.isEmpty() && chunk.role() == NeededObject.Role.COMPACTED) {
            lostOfPrefix.add(chunk.chunk());
            return CompletableFuture.completedFuture(null);
        }
        int position = chunk.chunk().getObject();
        return tasks.onStore(store -> store.stage(
                        name() + "/" + position,
                        ".chunk",
                        content.isPresent()
                                ? content.get().toByteArray()
                                : Gaps.chunk(backup, backup.getChunksList().indexOf(chunk.chunk()))))
                .thenAccept(staged -> replaced.put(position, staged));
    }

    /** Returns a chunk, or empty if its records from this offset on are lost. */
    CompletableFuture<Optional<ByteString>> content(NeededObject chunk, long fromOffset) {
        return tasks.onStore(store -> store.findCorruption(chunk.object(), /* reads= */ true))
                .thenCompose(corruption -> corruption.isPresent()
                        ? rebuild(chunk, corruption.get(), fromOffset)
                        : tasks.onStore(store -> Optional.of(
                                UnsafeByteOperations.unsafeWrap(StoredObjects.read(store.source(), chunk.object())))));
    }

    private CompletableFuture<Optional<ByteString>> rebuild(NeededObject chunk, String corruption, long fromOffset) {
        return tasks.onStore(store -> new ObjectRebuild(store.source()).content(chunk))
                .thenCompose(content -> Futures.of(() -> {
                    if (content.isEmpty()) {
                        salvage.lose(chunk.lost(corruption).toBuilder()
                                .setStartOffset(fromOffset)
                                .build());
                    }
                    return content;
                }));
    }

    /** Whether the restore goes on after offsets that no listed segment has. */
    boolean mayPassGap(long startOffset, long endOffset, String cause) {
        LostRange gap = LostRange.newBuilder()
                .setTopic(topic())
                .setPartition(partition.id().partition())
                .setStartOffset(startOffset)
                .setEndOffset(endOffset)
                .setCause(startOffset < endOffset() ? descriptionCorruption.orElse(cause) : cause)
                .build();
        if (request.getPartial() || startOffset < endOffset()) {
            salvage.record(gap);
            return true;
        }
        salvage.warn("the restore stops before " + LostRanges.describe(gap) + "; --partial continues after them");
        return false;
    }

    void warnOfUnknownOutcomes(long offset) {
        salvage.warn("the transactions that were open at offset " + offset + " of " + partition.id()
                + " are aborted, because the store lacks the entries that may have had their markers");
    }

    private CompletableFuture<Optional<String>> findCorruption(NeededObject needed) {
        return tasks.onStore(store -> store.findCorruption(needed.object(), salvage.readsAll()))
                .thenCompose(corruption -> {
                    salvage.onChecked(needed.object().getSizeBytes());
                    if (corruption.isEmpty() || !request.getDryRun() || request.getPartial()) {
                        return CompletableFuture.completedFuture(corruption);
                    }
                    return tasks.onStore(store -> store.findCorruption(needed.object(), /* reads= */ false))
                            .thenApply(absence -> {
                                if (absence.isEmpty()) {
                                    salvage.onCorrupt(corruption.get());
                                }
                                return corruption;
                            });
                });
    }

    private CompletableFuture<Result> continueThrough(
            List<NeededObject> listed, PartitionBackup backup, CapturedState state, List<NeededObject> chunks) {
        isChanged = true;
        var replay = new TransactionReplay(
                state.aborted(),
                backup.getOpenTransactionsList().stream()
                        .map(bytes -> TransactionState.decode(bytes.toByteArray()))
                        .toList());
        return new TieredContinuation(this, tasks, backup, segments, listed, chunks, replay)
                .run()
                .thenCompose(continued -> finish(continued.build(), state, replay.aborted()));
    }

    private CompletableFuture<Result> finish(PartitionBackup backup, CapturedState state, List<AbortedChunk> aborted) {
        PartitionBackup.Builder salvaged = backup.toBuilder().clearObjects();
        if (backup.hasPrefix()) {
            salvaged.setPrefix(Gaps.without(backup.getPrefix(), lostOfPrefix));
        }
        segments.stream().flatMap(SourceSegment::objects).forEach(salvaged::addObjects);
        int tiered = salvaged.getObjectsCount();
        Stream.concat(
                        backup.hasPrefix()
                                ? salvaged.getPrefixBuilder().getChunksBuilderList().stream()
                                : Stream.empty(),
                        salvaged.getChunksBuilderList().stream())
                .forEach(chunk -> {
                    salvaged.addObjects(replaced.getOrDefault(chunk.getObject(), backup.getObjects(chunk.getObject())));
                    chunk.setObject(salvaged.getObjectsCount() - 1);
                });
        long localBytes = salvaged.getObjectsList().stream()
                .skip(tiered)
                .mapToLong(StoredObject::getSizeBytes)
                .sum();
        long tieredBytes = salvaged.getObjectsList().stream()
                .limit(tiered)
                .mapToLong(StoredObject::getSizeBytes)
                .sum();
        if (!isChanged) {
            return CompletableFuture.completedFuture(new Result(
                    partition.summary().getDescription(), localBytes, tieredBytes, backup.getMaxBatchBytes()));
        }
        var captured = new CapturedState(
                aborted,
                List.of(),
                state.compaction(),
                RemoteSegments.of(segments.stream().map(SourceSegment::segment).toList(), backup.getStartOffset()),
                state.queues());
        long entryCount = backup.getChunksCount() == 0
                ? 0
                : backup.getChunksList().getLast().getEnd() - backup.getFirstIndex();
        PartitionBackup built = salvaged.build();
        return tasks.onStore(store -> store.stage(
                        name() + "/description",
                        ".partition",
                        built.toBuilder()
                                .setState(PartitionBackups.encode(captured, entryCount, backup.getEndOffset()))
                                .build()
                                .toByteArray()))
                .thenApply(staged -> new Result(staged, localBytes, tieredBytes, backup.getMaxBatchBytes()));
    }

    private String topic() {
        return partition.id().topic();
    }
}
