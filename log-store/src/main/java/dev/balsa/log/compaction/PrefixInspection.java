package dev.balsa.log.compaction;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A read-only view of a partition's compacted prefix for diagnostic tools. */
public final class PrefixInspection {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final int OFFSET_DIGITS = 20;
    private static final String SEGMENT_SUFFIX = ".log";
    private static final String REMEDY = "; the broker will copy the compacted records from another replica";

    /** Receives verified batches in offset order. */
    @FunctionalInterface
    public interface BatchVisitor {
        void accept(StoredEntry batch) throws IOException;
    }

    private final FileIo io;
    private final Path directory;
    private final CompactedPrefix prefix;
    private final @Nullable String manifestProblem;

    /** @param logStartOffset according to the replica's control entries */
    public PrefixInspection(FileIo io, Path directory, RaftGroupId group, long logStartOffset) throws IOException {
        Path path = directory.resolve(PrefixManifest.NAME);
        PrefixManifest manifest = io.exists(path) ? PrefixManifest.read(io, path, group) : PrefixManifest.EMPTY;
        this.io = io;
        this.directory = directory;
        this.prefix = manifest == null ? CompactedPrefix.NONE : manifest.current();
        if (manifest == null) {
            this.manifestProblem = path + ": corrupt" + REMEDY;
        } else if (!io.exists(path) && hasReplacedSegments(io.list(directory), logStartOffset)) {
            this.manifestProblem = path + ": missing" + REMEDY;
        } else {
            this.manifestProblem = null;
        }
    }

    /**
     * A crash before the first commit also leaves a file without a manifest, but then the segments still have its
     * records.
     */
    private static boolean hasReplacedSegments(List<String> names, long logStartOffset) {
        long segmentsOffset = firstOffset(names, SEGMENT_SUFFIX);
        return Math.max(firstOffset(names, CompactedFile.SUFFIX), logStartOffset) < segmentsOffset
                && segmentsOffset != Long.MAX_VALUE;
    }

    private static long firstOffset(List<String> names, String suffix) {
        return names.stream()
                .filter(name -> name.endsWith(suffix) && name.matches("0[0-8]\\d{18}\\D.*"))
                .mapToLong(name -> Long.parseLong(name, 0, OFFSET_DIGITS, 10))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Present if the manifest is lost, so that {@link #prefix} lacks records. */
    public Optional<String> manifestProblem() {
        return Optional.ofNullable(manifestProblem);
    }

    /** Empty if the manifest is missing or corrupt. */
    public CompactedPrefix prefix() {
        return prefix;
    }

    /** @throws dev.balsa.log.entry.CorruptEntryException at the first corrupt batch */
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
        manifestProblem().ifPresent(problems::add);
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
