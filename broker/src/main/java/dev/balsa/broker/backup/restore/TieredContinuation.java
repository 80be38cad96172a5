package dev.balsa.broker.backup.restore;

import dev.balsa.broker.backup.NeededObject;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Continues a partition from the remote segments of its backup through those that the store lists after them. The
 * backup's chunks, and then gaps, fill in where no segment is intact. Control thread only, and for one use.
 */
final class TieredContinuation {
    /** The terms are those of its batches from the wanted offset on, and the indexes those of all its entries. */
    private record Scanned(
            SourceSegment source,
            int firstTerm,
            int lastTerm,
            long firstIndex,
            long lastIndex,
            List<TransactionReplay.Event> events) {}

    /** @param corruption why a segment with the offset is unusable */
    private record Choice(Optional<Scanned> best, Optional<String> corruption, long corruptEndOffset) {}

    private final PartitionSalvage salvage;
    private final RestoreTasks tasks;
    private final PartitionBackup backup;
    private final List<NeededObject> listed;
    private final List<NeededObject> chunks;
    private final TransactionReplay replay;
    private final List<SourceSegment> segments;

    /** The backup knows all transactions before this offset. */
    private final long replayOffset;

    /** The first entry whose effect on the transactions is not known yet; 0 after a backup without entries. */
    private long replayIndex;

    private long offset;
    private int term;
    private long appendTimeMs;

    /**
     * @param segments those of the backup; receives the further ones
     * @param listed the segments in the store, by offset
     * @param chunks the backup's chunks of entries
     */
    TieredContinuation(
            PartitionSalvage salvage,
            RestoreTasks tasks,
            PartitionBackup backup,
            List<SourceSegment> segments,
            List<NeededObject> listed,
            List<NeededObject> chunks,
            TransactionReplay replay) {
        this.salvage = salvage;
        this.tasks = tasks;
        this.backup = backup;
        this.segments = segments;
        this.listed = listed;
        this.chunks = chunks;
        this.replay = replay;
        this.replayOffset = backup.getEndOffset();
        this.replayIndex = backup.getChunksCount() == 0
                ? 0
                : backup.getChunksList().getLast().getEnd();
        this.offset = segments.isEmpty()
                ? backup.getStartOffset()
                : segments.getLast().nextOffset();
        this.appendTimeMs = backup.getAppendTimeMs();
    }

    /** Returns the description without its objects and its state. */
    CompletableFuture<PartitionBackup.Builder> run() {
        var done = new CompletableFuture<PartitionBackup.Builder>();
        proceed(done);
        return done;
    }

    private void proceed(CompletableFuture<PartitionBackup.Builder> done) {
        var _ = step().whenComplete((hasAdvanced, error) -> {
            if (error != null) {
                done.completeExceptionally(error);
            } else if (hasAdvanced) {
                proceed(done);
            } else {
                replay.abortOpen(offset);
                done.complete(backup.toBuilder()
                        .clearChunks()
                        .clearOpenTransactions()
                        .clearFirstIndex()
                        .setFirstOffset(offset)
                        .setEndOffset(offset)
                        .setTerm(Math.max(backup.getTerm(), term))
                        .setAppendTimeMs(appendTimeMs));
            }
        });
    }

    private CompletableFuture<Boolean> step() {
        long from = offset;
        int minTerm = term;
        List<NeededObject> candidates = listed.stream()
                .filter(segment -> segment.startOffset() <= from && from < segment.endOffset())
                .toList();
        return tasks.onStore(store -> choose(store, candidates, from, minTerm)).thenCompose(choice -> {
            if (choice.best.isPresent()) {
                Scanned next = choice.best.get();
                // Markers have no offsets, so only the indexes show that some may be missing.
                if (replayIndex > 0 && next.firstIndex > replayIndex && replay.hasOpen()) {
                    replay.abortOpen(from);
                    salvage.warnOfUnknownOutcomes(from);
                }
                replayIndex = Math.max(replayIndex, next.lastIndex + 1);
                next.events.forEach(replay::apply);
                term = next.lastTerm;
                return CompletableFuture.completedFuture(add(next.source));
            }
            return chunks.stream()
                    .filter(chunk -> chunk.endOffset() > from)
                    .findFirst()
                    .map(chunk -> addChunk(chunk, from))
                    .orElseGet(() -> addGap(choice, from));
        });
    }

    /**
     * A forced recovery leaves two histories of the same offsets in the store. The surviving one has the higher terms,
     * and the backup belongs to it unless it has higher terms before the backup's end. Blocks.
     */
    private Choice choose(RestoreStore store, List<NeededObject> candidates, long from, int minTerm)
            throws IOException {
        List<Scanned> usable = new ArrayList<>();
        Optional<String> corruption = Optional.empty();
        long corruptEndOffset = from;
        for (NeededObject candidate : candidates) {
            try {
                scan(store, candidate.object(), from)
                        .filter(one -> one.firstTerm >= minTerm)
                        .ifPresent(usable::add);
            } catch (ObjectStoreException e) {
                corruption = e.isMissingOrCorrupt()
                        ? store.findCorruption(candidate.object(), /* reads= */ true)
                        : Optional.empty();
                if (corruption.isEmpty()) {
                    throw new ObjectStoreException(
                            ObjectStoreException.Kind.UNAVAILABLE, String.valueOf(e.getMessage()), e);
                }
                corruptEndOffset = Math.max(corruptEndOffset, candidate.endOffset());
            }
        }
        return new Choice(
                usable.stream()
                        .max(Comparator.comparingInt(Scanned::lastTerm)
                                .thenComparingLong(one -> one.source.nextOffset())),
                corruption,
                corruptEndOffset);
    }

    /** Returns empty if the segment contradicts the backup. */
    private Optional<Scanned> scan(RestoreStore store, StoredObject object, long from) throws IOException {
        List<TransactionReplay.Event> events = new ArrayList<>();
        var terms = new IntSummaryStatistics();
        var indexes = new LongSummaryStatistics();
        var isForked = new AtomicBoolean();
        RemoteSegment segment = StoredObjects.scan(store.source(), object, entry -> {
                    indexes.accept(entry.index());
                    long baseOffset = EntryFrame.baseOffset(entry);
                    if (entry.kind() == EntryKind.DATA && EntryFrame.nextOffset(entry) > from) {
                        terms.accept(entry.term());
                        if (baseOffset < replayOffset && entry.term() > backup.getTerm()) {
                            isForked.set(true);
                        }
                    }
                    if (Math.max(baseOffset, EntryFrame.nextOffset(entry) - 1) >= Math.max(from, replayOffset)) {
                        TransactionReplay.Event.of(entry).ifPresent(events::add);
                    }
                })
                .description();
        return isForked.get()
                ? Optional.empty()
                : Optional.of(new Scanned(
                        new SourceSegment(segment, object),
                        terms.getMin(),
                        terms.getMax(),
                        indexes.getMin(),
                        indexes.getMax(),
                        events));
    }

    private CompletableFuture<Boolean> addChunk(NeededObject chunk, long from) {
        return salvage.content(chunk, from)
                .thenCompose(content -> tasks.onStore(store -> {
                    if (content.isEmpty()) {
                        return SourceSegment.gap(
                                store, salvage.name(), from, chunk.endOffset(), backup.getAppendTimeMs());
                    }
                    List<Entry> entries = new ArrayList<>();
                    for (ByteBuffer in = content.get().asReadOnlyByteBuffer(); in.hasRemaining(); ) {
                        entries.add(EntryFrame.decode(in));
                    }
                    return SourceSegment.stage(store, salvage.name(), entries);
                }))
                .thenApply(this::add);
    }

    private CompletableFuture<Boolean> addGap(Choice choice, long from) {
        long endOffset = listed.stream()
                .mapToLong(NeededObject::startOffset)
                .filter(start -> start > from)
                .min()
                .orElse(Math.max(choice.corruptEndOffset, salvage.endOffset()));
        String cause = choice.corruption.orElse("the store has no segment with these records");
        if (endOffset <= from || !salvage.mayPassGap(from, endOffset, cause)) {
            return CompletableFuture.completedFuture(false);
        }
        replay.abortOpen(from);
        long timeMs = appendTimeMs;
        return tasks.onStore(store -> SourceSegment.gap(store, salvage.name(), from, endOffset, timeMs))
                .thenApply(this::add);
    }

    private boolean add(SourceSegment source) {
        segments.add(source);
        offset = source.nextOffset();
        appendTimeMs = Math.max(appendTimeMs, source.segment().extent().lastAppendTimeMs());
        return true;
    }
}
