package dev.balsa.broker.partition.compaction;

import dev.balsa.log.CompactedLog;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.entry.StoredEntry;
import java.io.IOException;
import java.util.List;

/**
 * A part of one replica's compacted prefix, as sent to another.
 *
 * @param startOffset the sender's log start offset
 * @param cleanOffset of the sender's prefix
 * @param tombstoneOffset of the sender's prefix
 * @param nextOffset the chunk has all of the sender's batches from the requested offset up to this one
 */
public record PrefixChunk(
        long startOffset, long cleanOffset, long tombstoneOffset, long nextOffset, List<StoredEntry> batches) {
    /**
     * Reads the beginning of an offset range. Blocks.
     *
     * @param deletedOffset a committed log start offset
     * @throws IOException if the prefix is shorter than the range, or unreadable
     */
    public static PrefixChunk read(CompactedLog log, long deletedOffset, long fromOffset, long toOffset, int maxBytes)
            throws IOException {
        CompactedPrefix prefix = log.prefix();
        long startOffset = Math.max(prefix.startOffset(), deletedOffset);
        if (startOffset >= toOffset) {
            return new PrefixChunk(startOffset, Long.MAX_VALUE, 0, toOffset, List.of());
        }
        if (prefix.endOffset() < toOffset) {
            throw new IOException("the partition is compacted only up to offset " + prefix.endOffset() + " here");
        }
        List<StoredEntry> batches = log.read(prefix, Math.max(fromOffset, startOffset), maxBytes).stream()
                .filter(batch -> batch.header().baseOffset() < toOffset)
                .toList();
        long nextOffset =
                batches.isEmpty() ? toOffset : batches.getLast().header().nextOffset();
        return new PrefixChunk(startOffset, prefix.cleanOffset(), prefix.tombstoneOffset(), nextOffset, batches);
    }

    long sizeBytes() {
        return batches.stream().mapToLong(batch -> batch.header().lengthBytes()).sum();
    }
}
