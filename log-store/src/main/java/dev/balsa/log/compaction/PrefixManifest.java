package dev.balsa.log.compaction;

import dev.balsa.log.io.FileIo;
import dev.balsa.log.segment.ChecksumEnvelope;
import dev.balsa.log.segment.CorruptMetadataException;
import dev.balsa.log.segment.SmallFile;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The content of the file that lists a replica's compacted files.
 *
 * @param current the prefix that reads use
 * @param incoming the part of another prefix that has been copied from peers so far; may share files with
 *     {@code current}
 */
record PrefixManifest(CompactedPrefix current, CompactedPrefix incoming) {
    static final String NAME = "compacted";
    static final PrefixManifest EMPTY = new PrefixManifest(CompactedPrefix.NONE, CompactedPrefix.NONE);

    private static final long MAGIC = ChecksumEnvelope.magic("BALSACMP");
    private static final int VERSION = 1;
    private static final int MAX_BYTES = 256 << 20;

    List<CompactedFile> files() {
        return Stream.concat(current.files().stream(), incoming.files().stream())
                .toList();
    }

    ByteBuffer encode(RaftGroupId group) {
        ByteBuffer out = ChecksumEnvelope.allocate(Long.BYTES + current.encodedBytes() + incoming.encodedBytes());
        out.putLong(group.value());
        current.encode(out);
        incoming.encode(out);
        return ChecksumEnvelope.seal(out, MAGIC, VERSION);
    }

    /** Returns null if the file is corrupt or belongs to another group. */
    static @Nullable PrefixManifest read(FileIo io, Path path, RaftGroupId group) throws IOException {
        try {
            ByteBuffer in = ChecksumEnvelope.open(SmallFile.read(io, path, MAX_BYTES), MAGIC, VERSION);
            return in.getLong() == group.value()
                    ? new PrefixManifest(CompactedPrefix.decode(in), CompactedPrefix.decode(in))
                    : null;
        } catch (CorruptMetadataException | BufferUnderflowException | IllegalArgumentException corrupt) {
            return null;
        }
    }
}
