package dev.balsa.log;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.segment.DetachedSegment;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What follows from the {@code .log} file of a closed segment, wherever that is stored.
 *
 * @param index the content of the {@code .idx} file
 */
public record ScannedSegment(RemoteSegment description, ByteBuffer index) {
    /** What a {@code .log} file consists of: the header, and the entries between two indexes, inclusive. */
    public record Outline(ByteBuffer header, long firstIndex, long lastIndex) {}

    /** Returns the outline of the segment that has this {@code .idx} file, or empty if that is corrupt. */
    public static Optional<Outline> outline(byte[] indexFile) {
        return DetachedSegment.outline(indexFile);
    }

    /**
     * Reads and verifies a whole file. Blocks.
     *
     * @param visitor sees each entry, before the later ones have been verified
     * @throws CorruptEntryException if the file is malformed
     */
    public static ScannedSegment of(InputStream file, long sizeBytes, Consumer<Entry> visitor) throws IOException {
        return DetachedSegment.scan(file, sizeBytes, visitor);
    }

    /** Returns the {@code .log} file of a segment with these consecutive entries. */
    public static byte[] encode(List<Entry> entries) {
        return DetachedSegment.encode(entries);
    }

    public byte[] indexBytes() {
        byte[] bytes = new byte[index.remaining()];
        index.get(index.position(), bytes);
        return bytes;
    }
}
