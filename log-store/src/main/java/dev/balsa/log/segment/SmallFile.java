package dev.balsa.log.segment;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Files that are read and replaced as a whole: index and manifest. */
public final class SmallFile {
    private SmallFile() {}

    /**
     * Replaces a file atomically. The content is durable on return, the name after a directory fsync. {@code path} must
     * not be open in a pool.
     */
    static void replace(FileIo io, Path path, ByteBuffer content, Syncer syncer) throws IOException {
        Path unfinished = path.resolveSibling(path.getFileName() + SegmentNames.UNFINISHED_SUFFIX);
        io.delete(unfinished);
        try (FileHandle file = io.create(unfinished)) {
            file.write(content, 0);
            syncer.force(file);
        }
        io.rename(unfinished, path);
    }

    /** Reads the whole file, rejecting one larger than {@code maxBytes}. */
    public static ByteBuffer read(FileIo io, Path path, int maxBytes) throws IOException {
        try (FileHandle file = io.open(path)) {
            long size = file.size();
            if (size > maxBytes) {
                throw new CorruptMetadataException(path + " has " + size + " bytes");
            }
            ByteBuffer content = ByteBuffer.allocate((int) size);
            file.read(content, 0);
            return content.flip();
        }
    }

    /** Fsyncs a file on behalf of a caller that tracks fsync failures. */
    interface Syncer {
        void force(FileHandle file) throws IOException;
    }
}
