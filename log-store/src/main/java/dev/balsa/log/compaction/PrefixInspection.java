package dev.balsa.log.compaction;

import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.GroupId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A read-only view of a partition's compacted prefix for diagnostic tools. */
public final class PrefixInspection {
    private static final int CHUNK_BYTES = 256 << 10;

    /** Receives verified batches in offset order. */
    @FunctionalInterface
    public interface BatchVisitor {
        void accept(StoredEntry batch) throws IOException;
    }

    private final FileIo io;
    private final Path directory;
    private final CompactedPrefix prefix;
    private final boolean isManifestCorrupt;

    public PrefixInspection(FileIo io, Path directory, GroupId group) throws IOException {
        Path path = directory.resolve(PrefixManifest.NAME);
        PrefixManifest manifest = io.exists(path) ? PrefixManifest.read(io, path, group) : PrefixManifest.EMPTY;
        this.io = io;
        this.directory = directory;
        this.prefix = manifest == null ? CompactedPrefix.NONE : manifest.current();
        this.isManifestCorrupt = manifest == null;
    }

    /** Empty if the manifest is missing or corrupt. */
    public CompactedPrefix prefix() {
        return prefix;
    }

    /** @throws CorruptEntryException at the first corrupt batch */
    public void batches(CompactedFile file, BatchVisitor visitor) throws IOException {
        try (CompactedFileReader reader = new CompactedFileReader(io, directory, file)) {
            for (long offset = file.baseOffset(); offset < file.nextOffset(); ) {
                for (StoredEntry batch : reader.read(offset, CHUNK_BYTES)) {
                    visitor.accept(batch);
                    offset = batch.header().nextOffset();
                }
            }
        }
    }

    /** Returns one message per problem. */
    public List<String> verify() {
        List<String> problems = new ArrayList<>();
        if (isManifestCorrupt) {
            problems.add(directory.resolve(PrefixManifest.NAME)
                    + ": corrupt; the compacted records will be copied from another replica");
        }
        PrefixScrub scrub = new PrefixScrub(io, directory);
        PrefixScrub.Listener listener = (file, problem) -> {
            if (problem != null) {
                problems.add(directory.resolve(file.name()) + ": " + problem);
            }
        };
        long readBytes;
        do {
            readBytes = scrub.step(prefix, CHUNK_BYTES, listener);
        } while (readBytes > 0);
        return problems;
    }
}
