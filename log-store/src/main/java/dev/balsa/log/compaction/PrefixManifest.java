package dev.balsa.log.compaction;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.segment.ChecksumEnvelope;
import dev.balsa.log.segment.CorruptMetadataException;
import dev.balsa.log.segment.SmallFile;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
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
    private static final int FILE_BYTES = 8 * Long.BYTES + 2 * Integer.BYTES;
    private static final int CLEANING_BYTES = 2 * Long.BYTES;

    List<CompactedFile> files() {
        return Stream.concat(current.files().stream(), incoming.files().stream())
                .toList();
    }

    ByteBuffer encode(RaftGroupId group) {
        ByteBuffer out = ChecksumEnvelope.allocate(Long.BYTES + encodedBytes(current) + encodedBytes(incoming));
        out.putLong(group.value());
        encode(current, out);
        encode(incoming, out);
        return ChecksumEnvelope.seal(out, MAGIC, VERSION);
    }

    /** Returns null if the file is corrupt or belongs to another group. */
    static @Nullable PrefixManifest read(FileIo io, Path path, RaftGroupId group) throws IOException {
        try {
            ByteBuffer in = ChecksumEnvelope.open(SmallFile.read(io, path, MAX_BYTES), MAGIC, VERSION);
            return in.getLong() == group.value() ? new PrefixManifest(decodePrefix(in), decodePrefix(in)) : null;
        } catch (CorruptMetadataException | BufferUnderflowException | IllegalArgumentException corrupt) {
            return null;
        }
    }

    private static int encodedBytes(CompactedPrefix prefix) {
        return 4 * Long.BYTES
                + 2 * Integer.BYTES
                + prefix.files().size() * FILE_BYTES
                + prefix.cleanings().size() * CLEANING_BYTES;
    }

    private static void encode(CompactedPrefix prefix, ByteBuffer out) {
        out.putLong(prefix.startOffset()).putLong(prefix.cleanOffset());
        out.putLong(prefix.endOffset()).putLong(prefix.tombstoneOffset());
        out.putInt(prefix.files().size());
        for (CompactedFile file : prefix.files()) {
            out.putLong(file.id())
                    .putLong(file.baseOffset())
                    .putLong(file.nextOffset())
                    .putLong(file.dataBytes())
                    .putInt(file.indexRows())
                    .putInt(file.checksum())
                    .putLong(file.firstTombstoneOffset())
                    .putLong(file.firstAppendTimeMs())
                    .putLong(file.lastAppendTimeMs())
                    .putLong(file.maxTimestampMs());
        }
        out.putInt(prefix.cleanings().size());
        prefix.cleanings().forEach(row -> out.putLong(row.cleanOffset()).putLong(row.timeMs()));
    }

    private static CompactedPrefix decodePrefix(ByteBuffer in) {
        return new CompactedPrefix(
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                decodeList(in, PrefixManifest::decodeFile),
                decodeList(in, row -> new CompactedPrefix.Cleaning(row.getLong(), row.getLong())));
    }

    private static <T> List<T> decodeList(ByteBuffer in, Function<ByteBuffer, T> decoder) {
        List<T> list = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            list.add(decoder.apply(in));
        }
        return list;
    }

    private static CompactedFile decodeFile(ByteBuffer in) {
        return new CompactedFile(
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getInt(),
                in.getInt(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong());
    }
}
