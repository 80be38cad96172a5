package dev.balsa.log.segment;

import dev.balsa.log.io.FileIo;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Lists a group's closed segments, so that recovery reads a single file and segments can be verified. A
 * {@link ChecksumEnvelope} with magic {@code BALSAMAN} and this body: group u64, startNumber u64, count u32, and
 * one {@link SegmentSummary} per closed segment, oldest first, each preceded by the segment's number u64.
 *
 * @param startNumber number of the oldest segment, possibly the active one; older files are pending deletion
 * @param closed by segment number
 */
record Manifest(RaftGroupId group, long startNumber, NavigableMap<Long, SegmentSummary> closed) {
    private static final long MAGIC = ChecksumEnvelope.magic("BALSAMAN");
    private static final int VERSION = 3;
    private static final int MAX_BYTES = 256 << 20;
    private static final int FIXED_BODY_BYTES = 20;

    void write(FileIo io, Path path, SmallFile.Syncer syncer) throws IOException {
        List<byte[]> encoded =
                closed.values().stream().map(SegmentSummary::encode).toList();
        int size = encoded.stream().mapToInt(bytes -> bytes.length).sum();

        ByteBuffer out = ChecksumEnvelope.allocate(FIXED_BODY_BYTES + size + Long.BYTES * closed.size());
        out.putLong(group.value()).putLong(startNumber).putInt(closed.size());
        Iterator<byte[]> summaries = encoded.iterator();
        closed.keySet().forEach(number -> out.putLong(number).put(summaries.next()));
        SmallFile.replace(io, path, ChecksumEnvelope.seal(out, MAGIC, VERSION), syncer);
    }

    /** Returns null if the file is missing or corrupt; it can be rebuilt. */
    static @Nullable Manifest read(FileIo io, Path path) throws IOException {
        try {
            ByteBuffer in = ChecksumEnvelope.open(SmallFile.read(io, path, MAX_BYTES), MAGIC, VERSION);
            if (in.remaining() < FIXED_BODY_BYTES) {
                throw new CorruptMetadataException("truncated manifest");
            }
            RaftGroupId group = new RaftGroupId(in.getLong());
            long startNumber = in.getLong();
            int count = in.getInt();
            NavigableMap<Long, SegmentSummary> closed = new TreeMap<>();
            for (int i = 0; i < count; i++) {
                closed.put(SegmentSummary.readLong(in), SegmentSummary.decode(in));
            }
            return new Manifest(group, startNumber, closed);
        } catch (NoSuchFileException | CorruptMetadataException | IllegalArgumentException unusable) {
            return null;
        }
    }
}
