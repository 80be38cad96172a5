package dev.balsa.log;

import java.util.Locale;

/**
 * Describes an immutable file of compacted batches: at least one entry frame, followed by a sparse index.
 *
 * @param id distinguishes the files of a replica that have the same base offset
 * @param baseOffset base offset of the first batch
 * @param nextOffset offset after the last batch
 * @param dataBytes size of the frames
 * @param checksum CRC32C of the whole file
 * @param firstTombstoneOffset {@link #NO_TOMBSTONE} if the file has none
 * @param maxTimestampMs largest record timestamp
 */
public record CompactedFile(
        long id,
        long baseOffset,
        long nextOffset,
        long dataBytes,
        int indexRows,
        int checksum,
        long firstTombstoneOffset,
        long firstAppendTimeMs,
        long lastAppendTimeMs,
        long maxTimestampMs) {
    public static final long NO_TOMBSTONE = Long.MAX_VALUE;
    public static final String SUFFIX = ".compacted";
    public static final int INDEX_ROW_BYTES = 3 * Long.BYTES + Integer.BYTES;

    public long sizeBytes() {
        return dataBytes + (long) indexRows * INDEX_ROW_BYTES;
    }

    public String name() {
        return name(baseOffset, id);
    }

    public static String name(long baseOffset, long id) {
        return String.format(Locale.ROOT, "%020d-%d%s", baseOffset, id, SUFFIX);
    }
}
