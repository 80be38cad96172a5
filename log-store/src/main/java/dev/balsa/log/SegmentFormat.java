package dev.balsa.log;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.segment.DetachedSegment;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads and writes the files of a closed segment that belongs to no local log, such as one in an object store. */
public final class SegmentFormat {
    private SegmentFormat() {}

    /** Returns the outline of the segment that has this {@code .idx} file, or empty if that is corrupt. */
    public static Optional<ScannedSegment.Outline> outline(byte[] indexFile) {
        return DetachedSegment.outline(indexFile);
    }

    /**
     * Reads and verifies a whole file. Blocks.
     *
     * @param visitor sees each entry, before the later ones have been verified
     * @throws CorruptEntryException if the file is malformed
     */
    public static ScannedSegment scan(InputStream file, long sizeBytes, Consumer<Entry> visitor) throws IOException {
        return DetachedSegment.scan(file, sizeBytes, visitor);
    }

    /** Returns the {@code .log} file of a segment with these consecutive entries. */
    public static byte[] encode(List<Entry> entries) {
        return DetachedSegment.encode(entries);
    }
}
