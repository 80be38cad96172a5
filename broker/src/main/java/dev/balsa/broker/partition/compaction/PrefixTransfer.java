package dev.balsa.broker.partition.compaction;

import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.PayloadDecompressor;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordCursor;
import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedLog;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.entry.StoredEntry;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a replacement for a replica's compacted prefix from its own intact files and from chunks of peers. Progress
 * is durable after each file, and any peer can continue it. Reads use the old prefix until the new one is complete.
 *
 * <p>The parts may come from different versions of the prefix. A value in an earlier part needs its tombstone from a
 * later one, so the transfer starts over if a peer may have removed a tombstone that the earlier parts do not reflect.
 * Not thread-safe.
 */
final class PrefixTransfer implements AutoCloseable {
    private static final CompactedPrefix EMPTY = new CompactedPrefix(0, Long.MAX_VALUE, 0, 0, List.of(), List.of());
    private static final PayloadDecompressor DECOMPRESSOR = new Decompressor();

    /** Offsets to request from a peer; {@code toOffset} is exclusive. */
    record Range(long fromOffset, long toOffset) {}

    private final CompactedLog log;
    private final CompactedPrefix own;
    private final PrefixOutput output;
    private final LongSupplier clockMs;

    /** Ends where the unfinished file begins. Its clean offset is the lowest of all sources, and may exceed its end. */
    private CompactedPrefix incoming;

    private long offset;
    private boolean reusesOwnFiles = true;
    private boolean hasWritten;

    PrefixTransfer(CompactedLog log, FileLimits limits, LongSupplier clockMs) {
        this.log = log;
        this.own = log.prefix();
        this.output = new PrefixOutput(log, limits);
        this.clockMs = clockMs;
        CompactedPrefix saved = log.incoming();
        this.incoming = saved.endOffset() > 0 && saved.cleanOffset() >= own.cleanOffset() ? saved : EMPTY;
        this.offset = incoming.endOffset();
    }

    /**
     * Returns the next range to request, or commits the new prefix and returns null.
     *
     * @param targetOffset the prefix must reach this end of a batch; may differ between calls
     */
    @Nullable
    Range advance(long targetOffset) throws IOException {
        long endOffset = Math.max(targetOffset, own.endOffset());
        while (offset < endOffset) {
            // Own files would lower the clean offset of what has been copied, at the risk of starting over.
            boolean reuses = reusesOwnFiles
                    && offset < own.endOffset()
                    && (offset == 0 || Math.min(incoming.cleanOffset(), endOffset) <= own.endOffset());
            if (!reuses) {
                return new Range(offset, endOffset);
            }
            CompactedFile file = own.fileFrom(offset);
            if (file != null && (file.baseOffset() < offset || log.isCorrupt(file))) {
                return new Range(offset, file.nextOffset());
            }
            finishFile();
            include(own.startOffset(), own.cleanOffset(), own.tombstoneOffset());
            long nextOffset = file == null ? own.endOffset() : file.nextOffset();
            incoming = incoming.replace(offset, nextOffset, file == null ? List.of() : List.of(file));
            offset = nextOffset;
        }
        finishFile();
        CompactedPrefix complete = new CompactedPrefix(
                incoming.startOffset(),
                0,
                offset,
                Math.max(own.tombstoneOffset(), incoming.tombstoneOffset()),
                incoming.files(),
                own.cleanings());
        log.commit(
                complete.startingAt(Math.max(own.startOffset(), incoming.startOffset()))
                        .cleanedTo(Math.min(incoming.cleanOffset(), offset), clockMs.getAsLong()),
                CompactedPrefix.NONE);
        return null;
    }

    /**
     * Adds the response to the last range.
     *
     * @return false if the chunk is unusable, and another peer should be asked
     */
    boolean accept(PrefixChunk chunk) throws IOException {
        // A peer that has cleaned less could return values whose tombstones this replica has removed.
        if (Math.max(chunk.cleanOffset(), chunk.startOffset()) < own.cleanOffset() || !continuesAtOffset(chunk)) {
            return false;
        }
        long tombstoneOffset = Math.min(chunk.tombstoneOffset(), chunk.nextOffset());
        if (tombstoneOffset > incoming.cleanOffset()) {
            output.close();
            incoming = EMPTY;
            offset = 0;
            reusesOwnFiles = false;
            return true;
        }
        include(chunk.startOffset(), chunk.cleanOffset(), tombstoneOffset);
        for (StoredEntry batch : chunk.batches()) {
            if (output.isFullFor(batch)) {
                finishFile();
                log.commit(own, incoming);
            }
            hasWritten = true;
            output.append(batch, firstTombstoneOffset(batch));
            offset = batch.header().nextOffset();
        }
        offset = chunk.nextOffset();
        return true;
    }

    private boolean continuesAtOffset(PrefixChunk chunk) {
        List<StoredEntry> batches = chunk.batches();
        return chunk.nextOffset() > offset
                && (batches.isEmpty()
                        || (batches.getFirst().header().baseOffset() >= offset
                                && batches.getLast().header().nextOffset() <= chunk.nextOffset()));
    }

    private void include(long startOffset, long cleanOffset, long tombstoneOffset) {
        incoming = new CompactedPrefix(
                Math.max(incoming.startOffset(), startOffset),
                Math.min(incoming.cleanOffset(), cleanOffset),
                incoming.endOffset(),
                Math.max(incoming.tombstoneOffset(), tombstoneOffset),
                incoming.files(),
                List.of());
    }

    private void finishFile() throws IOException {
        if (offset > incoming.endOffset()) {
            incoming = incoming.replace(incoming.endOffset(), offset, output.takeFiles());
        }
    }

    private static long firstTombstoneOffset(StoredEntry batch) throws IOException {
        if (batch.header().isAborted()) {
            return CompactedFile.NO_TOMBSTONE;
        }
        try {
            RecordCursor record = new RecordCursor(RecordBatch.of(batch.payload()), DECOMPRESSOR);
            while (record.next()) {
                if (record.isTombstone()) {
                    return record.offset();
                }
            }
            return CompactedFile.NO_TOMBSTONE;
        } catch (InvalidBatchException e) {
            throw new IOException("the batch at offset " + batch.header().baseOffset() + " cannot be decoded", e);
        }
    }

    /** Frees the space of uncommitted files. */
    @Override
    public void close() throws IOException {
        output.close();
        // Until a peer supplies records, the files of a lost manifest may be their only copy.
        if (hasWritten) {
            log.deleteUnlistedFiles();
        }
    }
}
