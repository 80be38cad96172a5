package dev.balsa.log.segment;

import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A segment's sparse index and summary on disk, so that recovery and lookups need not scan the segment. Covers all of a
 * closed segment, or a prefix of the active one. A {@link ChecksumEnvelope} with magic {@code BALSAIDX} and this body:
 * {@link SegmentSummary}, rowCount u32, {@link SparseIndex} rows.
 */
record IndexFile(SegmentSummary summary, SparseIndex index) {
    private static final long MAGIC = ChecksumEnvelope.magic("BALSAIDX");
    private static final int VERSION = 3;
    private static final int MAX_BYTES = 256 << 20;

    void write(FileIo io, Path path, SmallFile.Syncer syncer) throws IOException {
        SmallFile.replace(io, path, encode(), syncer);
    }

    ByteBuffer encode() {
        byte[] encoded = summary.encode();
        int count = index.count();
        ByteBuffer out = ChecksumEnvelope.allocate(encoded.length + 4 + count * SparseIndex.ROW_BYTES);
        out.put(encoded).putInt(count);
        index.encode(out);
        return ChecksumEnvelope.seal(out, MAGIC, VERSION);
    }

    /** Returns null if the file is missing or corrupt; it can be rebuilt. */
    static @Nullable IndexFile read(FileIo io, Path path) throws IOException {
        try {
            return decode(SmallFile.read(io, path, MAX_BYTES));
        } catch (NoSuchFileException | CorruptMetadataException unusable) {
            return null;
        }
    }

    static IndexFile decode(ByteBuffer file) throws CorruptMetadataException {
        ByteBuffer in = ChecksumEnvelope.open(file, MAGIC, VERSION);
        SegmentSummary summary = SegmentSummary.decode(in);
        if (in.remaining() < 4) {
            throw new CorruptMetadataException("truncated index file");
        }
        int count = in.getInt();
        return new IndexFile(summary, SparseIndex.decode(in, count));
    }
}
