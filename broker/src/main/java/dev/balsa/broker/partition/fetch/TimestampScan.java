package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.partition.state.AbortedTransactions;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first record at or after {@code fromOffset} with at least a timestamp. A batch's maximum timestamp only
 * makes it a candidate, since its matching records may be deleted. Scans read and decompress, so they do not run on an
 * event loop.
 *
 * @param stableOffset records from here on do not match
 * @param aborted records of these transactions do not match; null to find them too
 */
public record TimestampScan(
        long timestampMs,
        long fromOffset,
        long stableOffset,
        @Nullable AbortedTransactions aborted) {
    /** Bounds the time for which a scan over aborted batches occupies a thread. */
    private static final int MAX_CANDIDATES = 128;

    private static final int WINDOW_BYTES = 16 << 10;

    /**
     * The result of scanning segments.
     *
     * @param resumeOffset where to continue an unfinished scan, or -1
     * @param storedIndex the last entry in segments when the scan began
     */
    public record Progress(Optional<TimestampMatch> match, long resumeOffset, long storedIndex) {}

    /** Reads the entry's header only. */
    boolean isCandidate(Entry entry) {
        return entry.kind() == EntryKind.DATA
                && EntryFrame.maxTimestampMs(entry) >= timestampMs
                && EntryFrame.nextOffset(entry) > fromOffset
                && EntryFrame.baseOffset(entry) < stableOffset;
    }

    Progress inSegments(PartitionLog log) throws IOException {
        long storedIndex = log.storedIndex();
        long offset = log.offsetForTimestamp(timestampMs, fromOffset);
        for (int candidates = 0; offset >= 0 && offset < stableOffset; candidates++) {
            if (candidates == MAX_CANDIDATES) {
                return new Progress(Optional.empty(), offset, storedIndex);
            }
            try (StoredEntries entries = log.readFromOffset(offset, 1)) {
                if (entries.list().isEmpty()) {
                    throw new IOException("the batch at offset " + offset + " was deleted during the search");
                }
                StoredEntry candidate = entries.list().getFirst();
                Optional<TimestampMatch> match = inBatch(candidate);
                if (match.isPresent()) {
                    return new Progress(match, -1, storedIndex);
                }
                offset = log.offsetForTimestamp(timestampMs, candidate.header().nextOffset());
            }
        }
        return new Progress(Optional.empty(), -1, storedIndex);
    }

    /** Scans consecutive remote batches. */
    public Progress inBlock(List<StoredEntry> batches) {
        Optional<TimestampMatch> match = batches.stream()
                .filter(batch -> batch.header().maxTimestampMs() >= timestampMs)
                .flatMap(batch -> inBatch(batch).stream())
                .findFirst();
        return new Progress(match, batches.getLast().header().nextOffset(), 0);
    }

    Optional<TimestampMatch> inEntries(List<Entry> candidates) {
        for (Entry candidate : candidates) {
            Optional<TimestampMatch> match = inBatch(StoredEntry.of(candidate));
            if (match.isPresent()) {
                return match;
            }
        }
        return Optional.empty();
    }

    private Optional<TimestampMatch> inBatch(StoredEntry entry) {
        if (entry.header().isGap()
                || (aborted != null
                        && aborted.between(
                                        entry.header().baseOffset(),
                                        entry.header().nextOffset())
                                .contains(entry))) {
            return Optional.empty();
        }
        int leaderEpoch = entry.header().term();
        try (RecordReader reader = new Decompressor().stream(RecordBatch.of(entry.payload()), new byte[WINDOW_BYTES])) {
            while (reader.hasNext()) {
                long recordMs = reader.skip();
                if (recordMs >= timestampMs && reader.lastOffset() >= fromOffset) {
                    return Optional.of(new TimestampMatch(reader.lastOffset(), recordMs, leaderEpoch));
                }
            }
            return Optional.empty();
        } catch (InvalidBatchException e) {
            // A lookup must not skip the records of a batch that it cannot decode.
            long offset = Math.max(entry.header().baseOffset(), fromOffset);
            return Optional.of(new TimestampMatch(offset, entry.header().maxTimestampMs(), leaderEpoch));
        }
    }
}
