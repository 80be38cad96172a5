package dev.balsa.log.compaction;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Compares compacted files with the checksums in their manifest, a chunk at a time. Not thread-safe. */
final class PrefixScrub {
    /** Receives the result for each file. */
    interface Listener {
        /** @param problem null if the file is intact */
        void onVerified(CompactedFile file, @Nullable String problem);
    }

    private final FileIo io;
    private final Path directory;
    private final CRC32C crc = new CRC32C();
    private @Nullable CompactedFile current;
    private long position;
    private long nextOffset;

    PrefixScrub(FileIo io, Path directory) {
        this.io = io;
        this.directory = directory;
    }

    /** @return bytes read; 0 at the end of a pass */
    long step(CompactedPrefix prefix, int maxBytes, Listener listener) {
        CompactedFile file = prefix.fileFrom(nextOffset);
        if (file == null) {
            nextOffset = 0;
            return 0;
        }
        if (!file.equals(current)) {
            current = file;
            position = 0;
            crc.reset();
        }
        int readBytes = maxBytes;
        String problem;
        try (CompactedFileReader reader = new CompactedFileReader(io, directory, file)) {
            readBytes = reader.checksum(crc, position, maxBytes);
            position += readBytes;
            if (position < file.sizeBytes()) {
                return readBytes;
            }
            problem = (int) crc.getValue() == file.checksum() ? null : "the file does not match its checksum";
        } catch (IOException e) {
            problem = e.toString();
        }
        current = null;
        nextOffset = file.nextOffset();
        listener.onVerified(file, problem);
        return readBytes;
    }
}
