package dev.balsa.log.store;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.compaction.PrefixInspection;
import dev.balsa.log.directory.MetaFile;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentInspection;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A read-only view of a former replica's directory in {@code orphans/}, or of a copy of it. It needs no journal. */
public final class OrphanInspection {
    /** Counts every byte of every segment. */
    private static final SegmentPosition ALL = new SegmentPosition(LogPrefix.EMPTY, 0, Long.MAX_VALUE, 0);

    private final FileIo io;
    private final Path directory;
    private final GroupDescriptor descriptor;

    private OrphanInspection(FileIo io, Path directory, GroupDescriptor descriptor) {
        this.io = io;
        this.directory = directory;
        this.descriptor = descriptor;
    }

    /** Returns empty for any other directory, and for that of a current replica, whose latest entries it would miss. */
    public static Optional<OrphanInspection> open(FileIo io, Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().normalize().getParent();
        return parent != null && parent.endsWith("topics")
                ? Optional.empty()
                : Optional.ofNullable(MetaFile.read(io, directory))
                        .map(descriptor -> new OrphanInspection(io, directory, descriptor));
    }

    /** The partition, such as {@code logs-0}. */
    public String name() {
        return StoreLayout.directoryName(descriptor.topic(), descriptor.partition());
    }

    /**
     * Visits the compacted batches, and then all later entries, including uncommitted ones.
     *
     * @throws IOException at the first corrupt file or entry
     */
    public void batches(PrefixInspection.BatchVisitor visitor) throws IOException {
        PrefixInspection compacted = new PrefixInspection(io, directory, descriptor.group(), 0);
        if (compacted.manifestProblem().isPresent()) {
            throw new IOException("the list of compacted files in " + directory + " is missing or corrupt");
        }
        for (CompactedFile file : compacted.prefix().files()) {
            compacted.batches(file, visitor);
        }
        try (SegmentInspection segments = new SegmentInspection(io, directory, descriptor.group(), ALL, List.of())) {
            for (SegmentInspection.Segment segment : segments.segments()) {
                if (segment.prefix() == null) {
                    throw new IOException("the header of " + segment.file() + " is corrupt");
                }
                segments.entries(segment, (entry, _) -> {
                    if (EntryFrame.baseOffset(entry) >= compacted.prefix().endOffset()) {
                        visitor.accept(StoredEntry.of(entry));
                    }
                });
            }
        }
    }
}
