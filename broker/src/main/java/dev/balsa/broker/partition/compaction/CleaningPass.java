package dev.balsa.broker.partition.compaction;

import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedLog;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.entry.CompactedFrames;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One pass of the cleaner over one replica, in bounded steps. It reads the dirty range to learn its keys, rewrites the
 * compacted files that lose records, and appends the surviving records of the segments.
 *
 * <p>The pass commits after each file, so it needs little free space. That is safe because it proceeds in offset order,
 * and removes only records whose successor stays or tombstones whose values an earlier pass has removed. The clean
 * offset advances last. Not thread-safe.
 */
final class CleaningPass implements AutoCloseable {
    private static final int READ_BYTES = 256 << 10;

    /** Reads the replica's segments. */
    interface Segments {
        /** As {@link dev.balsa.log.PartitionLog#readFromOffset}. */
        StoredEntries read(long offset, int maxBytes) throws IOException;
    }

    /**
     * @param boundaryOffset clean up to here: the end of a batch, and at most the last stable offset
     * @param endOffset copy the records from the boundary up to here, including aborted ones; like the boundary, and
     *     not below it
     * @param tombstoneHorizon remove the tombstones below this offset, which is at most the prefix's clean offset
     * @param lastOffset the log's last offset, which is not below the horizon. As in Kafka, its record stays even if it
     *     is a tombstone, aborted or without a key, since applications read up to it to find the end
     * @param memoryBytes the limit for the keys; the pass may end before the boundary because of it
     */
    record Goal(
            long logStartOffset,
            long boundaryOffset,
            long endOffset,
            long tombstoneHorizon,
            long lastOffset,
            int memoryBytes,
            FileLimits limits) {}

    private enum Phase {
        MAP,
        NEXT_GROUP,
        PROBE,
        REWRITE,
        APPEND,
        DONE
    }

    private interface Visitor {
        /** Returns false to stop before this batch. */
        boolean visit(StoredEntry entry) throws IOException, InvalidBatchException;
    }

    private final CompactedLog log;
    private final Segments segments;
    private final AbortedLookup aborted;
    private final Goal goal;
    private final LongSupplier clockMs;
    private final CompactedPrefix original;
    private final DirtyRange dirty;
    private final PrefixOutput output;
    private final Deque<CompactedFile> unvisited;

    private Phase phase = Phase.MAP;
    private long offset;

    /** The end of the batch that holds the last offset of the dirty range, or of the records to copy. */
    private long appendEndOffset;

    // The files being probed or rewritten.
    private long groupStartOffset;
    private long groupEndOffset;
    private long groupTombstoneOffset;
    private long unchangedOffset;
    private boolean appendsToGroup;

    private long readBytes;
    private long writtenBytes;

    CleaningPass(
            CompactedLog log, Segments segments, AbortedLookup aborted, Goal goal, SipHash hash, LongSupplier clockMs) {
        this.log = log;
        this.segments = segments;
        this.aborted = aborted;
        this.goal = goal;
        this.clockMs = clockMs;
        this.original = log.prefix().startingAt(goal.logStartOffset());
        this.offset = Math.max(original.cleanOffset(), goal.logStartOffset());
        this.dirty = new DirtyRange(goal, offset, hash);
        this.output = new PrefixOutput(log, goal.limits());
        this.unvisited = new ArrayDeque<>(original.files());
    }

    boolean isDone() {
        return phase == Phase.DONE;
    }

    long heapBytes() {
        return dirty.heapBytes();
    }

    long readBytes() {
        return readBytes;
    }

    long writtenBytes() {
        return writtenBytes;
    }

    /** Processes about 256 KiB. After a failure the pass can only be closed. */
    void step() throws IOException {
        try {
            switch (phase) {
                case MAP -> map();
                case NEXT_GROUP -> beginGroup();
                case PROBE -> probe();
                case REWRITE -> rewrite();
                case APPEND -> append();
                case DONE -> {}
            }
        } catch (InvalidBatchException e) {
            throw new IOException(
                    "the batch at offset " + offset + " cannot be decoded: " + e.getMessage()
                            + "; delete it with balsa topic delete-records",
                    e);
        }
    }

    private void map() throws IOException, InvalidBatchException {
        if (offset >= dirty.endOffset()) {
            if (dirty.endOffset() >= goal.boundaryOffset()) {
                appendEndOffset = Math.max(appendEndOffset, goal.endOffset());
            }
            phase = Phase.NEXT_GROUP;
            return;
        }
        read(dirty::endOffset, entry -> {
            dirty.add(entry);
            return true;
        });
        appendEndOffset = offset;
    }

    /** Takes the next files that fit into one. A lone file is rewritten only if it loses a record. */
    private void beginGroup() {
        CompactedFile first = unvisited.poll();
        if (first == null) {
            offset = Math.max(original.endOffset(), goal.logStartOffset());
            groupStartOffset = original.endOffset();
            phase = Phase.APPEND;
            return;
        }
        long sizeBytes = first.dataBytes();
        groupEndOffset = first.nextOffset();
        for (CompactedFile next = unvisited.peek(); next != null; next = unvisited.peek()) {
            if (!goal.limits()
                    .allows(sizeBytes + next.dataBytes(), next.lastAppendTimeMs() - first.firstAppendTimeMs())) {
                break;
            }
            sizeBytes += unvisited.remove().dataBytes();
            groupEndOffset = next.nextOffset();
        }
        appendsToGroup = unvisited.isEmpty()
                && appendEndOffset > original.endOffset()
                && sizeBytes < goal.limits().maxBytes() / 2;
        groupStartOffset = first.baseOffset();
        groupTombstoneOffset = first.firstTombstoneOffset();
        offset = groupStartOffset;
        unchangedOffset = groupStartOffset;
        if (appendsToGroup || groupEndOffset > first.nextOffset()) {
            phase = Phase.REWRITE;
        } else if (dirty.mayChange(first)) {
            phase = Phase.PROBE;
        }
    }

    private void probe() throws IOException, InvalidBatchException {
        if (!read(() -> groupEndOffset, entry -> !dirty.changes(entry))) {
            unchangedOffset = offset;
            offset = groupStartOffset;
            phase = Phase.REWRITE;
        } else if (offset >= groupEndOffset) {
            phase = Phase.NEXT_GROUP;
        }
    }

    private void rewrite() throws IOException, InvalidBatchException {
        read(() -> groupEndOffset, entry -> {
            long nextOffset = entry.header().nextOffset();
            if (nextOffset <= unchangedOffset) {
                write(new DirtyRange.Cleaned(
                        entry, groupTombstoneOffset < nextOffset ? groupTombstoneOffset : CompactedFile.NO_TOMBSTONE));
            } else {
                write(dirty.clean(entry));
            }
            return true;
        });
        if (offset >= groupEndOffset && appendsToGroup) {
            offset = original.endOffset();
            phase = Phase.APPEND;
        } else if (offset >= groupEndOffset) {
            commit(replaced(groupEndOffset));
            phase = Phase.NEXT_GROUP;
        }
    }

    private void append() throws IOException, InvalidBatchException {
        if (offset >= appendEndOffset) {
            CompactedPrefix prefix = replaced(Math.max(original.endOffset(), appendEndOffset));
            commit(prefix.cleanedTo(Math.min(dirty.endOffset(), prefix.endOffset()), clockMs.getAsLong()));
            phase = Phase.DONE;
            return;
        }
        read(() -> appendEndOffset, entry -> {
            DirtyRange.Cleaned cleaned = dirty.clean(entry);
            if (cleaned != null && output.isFullFor(cleaned.entry())) {
                commit(replaced(entry.header().baseOffset()));
                groupStartOffset = entry.header().baseOffset();
            }
            write(cleaned);
            return true;
        });
    }

    private void write(DirtyRange.@Nullable Cleaned cleaned) throws IOException {
        if (cleaned != null) {
            output.append(cleaned.entry(), cleaned.tombstoneOffset());
            writtenBytes += cleaned.entry().header().lengthBytes();
        }
    }

    private CompactedPrefix replaced(long toOffset) throws IOException {
        return log.prefix()
                .replace(groupStartOffset, toOffset, output.takeFiles())
                .startingAt(goal.logStartOffset())
                .withoutTombstonesBefore(goal.tombstoneHorizon());
    }

    private void commit(CompactedPrefix prefix) throws IOException {
        // An interrupted transfer is worth resuming only while it is ahead.
        CompactedPrefix incoming = log.incoming();
        log.commit(prefix, incoming.endOffset() > prefix.endOffset() ? incoming : CompactedPrefix.NONE);
    }

    /**
     * Visits the batches of one read that begin below the end offset, and advances {@link #offset} past them.
     * Aborted ones are marked as such.
     *
     * @return false if the visitor stopped
     */
    private boolean read(LongSupplier endOffset, Visitor visitor) throws IOException, InvalidBatchException {
        if (offset < original.endOffset()) {
            List<StoredEntry> entries = log.read(original, offset, READ_BYTES);
            if (entries.isEmpty()) {
                offset = original.endOffset();
            }
            return visit(entries, endOffset, _ -> false, visitor);
        }
        try (StoredEntries stored = segments.read(offset, READ_BYTES)) {
            List<StoredEntry> entries = stored.list();
            if (entries.isEmpty()) {
                throw new IOException("the segments end before offset " + offset);
            }
            long toOffset = Math.min(entries.getLast().header().nextOffset(), goal.endOffset());
            return visit(entries, endOffset, aborted.between(offset, toOffset), visitor);
        }
    }

    private boolean visit(
            List<StoredEntry> entries, LongSupplier endOffset, Predicate<StoredEntry> isAborted, Visitor visitor)
            throws IOException, InvalidBatchException {
        for (StoredEntry entry : entries) {
            EntryHeader header = entry.header();
            if (header.baseOffset() >= endOffset.getAsLong()) {
                offset = Math.max(offset, header.baseOffset());
                break;
            }
            readBytes += header.lengthBytes();
            if (header.kind() == EntryKind.DATA
                    && !header.isGap()
                    && !visitor.visit(isAborted.test(entry) ? CompactedFrames.aborted(entry) : entry)) {
                return false;
            }
            offset = header.nextOffset();
        }
        return true;
    }

    /** Frees the space of uncommitted files. */
    @Override
    public void close() throws IOException {
        output.close();
        log.deleteUnlistedFiles();
    }
}
