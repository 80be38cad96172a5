package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.io.FileHandle;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Loads a directory's segments up to a checkpoint; later data becomes {@link Leftovers}. Reads only the manifest and
 * the unindexed part of the active segment, unless they are missing or corrupt.
 */
final class SegmentLoader {
    private final SegmentDirectory directory;
    private final RaftGroupId group;
    private final SegmentPosition checkpoint;
    private final List<CorruptRange> corruption = new ArrayList<>();
    private boolean directoryChanged;
    private boolean manifestStale;

    SegmentLoader(SegmentDirectory directory, RaftGroupId group, SegmentPosition checkpoint) {
        this.directory = directory;
        this.group = group;
        this.checkpoint = checkpoint;
    }

    /**
     * @param directoryChanged names were removed and the directory not synced
     * @param manifestStale the manifest on disk does not list {@code closed}
     */
    record Result(
            List<ClosedSegment> closed,
            @Nullable ActiveSegment active,
            List<CorruptRange> corruption,
            boolean directoryChanged,
            boolean manifestStale) {}

    Result run() throws IOException {
        discardBeyondCheckpoint();
        if (checkpoint.segmentNumber() < 0) {
            return new Result(List.of(), null, List.of(), directoryChanged, false);
        }
        Manifest manifest = readManifest();
        NavigableMap<Long, SegmentSummary> listed = manifest == null ? new TreeMap<>() : manifest.closed();
        SegmentHeader header = activeHeader(listed);
        NavigableMap<Long, SegmentSummary> closed;
        if (isManifestComplete(manifest, header)) {
            closed = listed;
            deleteSegmentsBefore(listed.isEmpty() ? checkpoint.segmentNumber() : listed.firstKey());
        } else {
            closed = rebuildFromFiles(header, listed);
        }
        reportMissingFiles(closed);
        ActiveSegment active = openActive(header);
        requireOldestSegment(manifest, closed, header, active.logStartOffset());
        dropDeleted(closed, active.logStartOffset());
        List<ClosedSegment> segments = closed.entrySet().stream()
                .map(one -> new ClosedSegment(directory.log(one.getKey()), one.getValue(), null))
                .toList();
        return new Result(segments, active, List.copyOf(corruption), directoryChanged, manifestStale);
    }

    private void discardBeyondCheckpoint() throws IOException {
        long lastNumber = checkpoint.segmentNumber();
        for (String name : directory.io.list(directory.path())) {
            if (SegmentNames.number(name, SegmentNames.LOG_SUFFIX) > lastNumber) {
                directory.leftovers.add(directory.path().resolve(name));
            }
            boolean discard = name.endsWith(SegmentNames.UNFINISHED_SUFFIX)
                    || SegmentNames.number(name, SegmentNames.INDEX_SUFFIX) > lastNumber
                    || (lastNumber < 0 && name.equals(SegmentNames.MANIFEST));
            if (discard) {
                delete(directory.path().resolve(name));
            }
        }
    }

    private void delete(Path path) throws IOException {
        directory.delete(path);
        directoryChanged = true;
    }

    /** The manifest, restricted to segments before the active one; null if missing or corrupt. */
    private @Nullable Manifest readManifest() throws IOException {
        Manifest manifest = Manifest.read(directory.io, directory.manifest());
        if (manifest == null) {
            return null;
        }
        requireGroup(manifest.group(), directory.manifest());
        // It is written before the checkpoint, so after a crash it may list segments that the checkpoint does not know.
        return new Manifest(
                manifest.group(), manifest.startNumber(), manifest.closed().headMap(checkpoint.segmentNumber(), false));
    }

    /** Whether the manifest lists every segment up to the active one, and none as corrupt. */
    private boolean isManifestComplete(@Nullable Manifest manifest, SegmentHeader active) throws IOException {
        if (manifest == null) {
            return olderSegments().isEmpty();
        }
        List<SegmentSummary> closed = List.copyOf(manifest.closed().values());
        if (closed.isEmpty()) {
            return manifest.startNumber() == checkpoint.segmentNumber()
                    || olderSegments().isEmpty();
        }
        if (manifest.closed().firstKey() != manifest.startNumber()) {
            return false;
        }
        for (int i = 0; i < closed.size(); i++) {
            SegmentHeader next = i + 1 < closed.size() ? closed.get(i + 1).header() : active;
            // A segment without a checksum was corrupt when listed, so rescan.
            if (!closed.get(i).isFollowedBy(next) || closed.get(i).logChecksum() == 0) {
                return false;
            }
        }
        return true;
    }

    /**
     * Fails if the log would start late, because nothing tells which entries an older segment holds. Repair cannot
     * restore them, since no preceding segment can be extended.
     */
    private void requireOldestSegment(
            @Nullable Manifest manifest,
            NavigableMap<Long, SegmentSummary> closed,
            SegmentHeader active,
            long logStartOffset)
            throws IOException {
        SegmentHeader first =
                closed.isEmpty() ? active : closed.firstEntry().getValue().header();
        if (!manifestStale || first.baseOffset() <= logStartOffset) {
            return;
        }
        for (long number : olderSegments()) {
            boolean isDeleted = manifest != null && number < manifest.startNumber();
            if (!isDeleted && (closed.isEmpty() || number < closed.firstKey())) {
                throw headerLost(directory.log(number));
            }
        }
    }

    private static CorruptEntryException headerLost(Path segment) {
        return new CorruptEntryException(
                segment,
                0,
                "the segment header is corrupt or missing and cannot be reconstructed. If the other replicas are healthy,"
                        + " keep a copy of the data directory, start with an empty one and let this broker join as a"
                        + " new replica");
    }

    /** Completes deletions that were pending when the broker stopped. */
    private void deleteSegmentsBefore(long start) throws IOException {
        List<Long> obsolete =
                olderSegments().stream().filter(number -> number < start).toList();
        if (!obsolete.isEmpty()) {
            // After a kill the new manifest may exist only in the page cache. A power cut would restore the old one,
            // which lists the deleted segments.
            directory.io.syncDirectory(directory.path());
        }
        for (long number : obsolete) {
            delete(directory.log(number));
            delete(directory.index(number));
        }
    }

    /**
     * Drops leading segments below the log start offset that are missing or corrupt, as an interrupted deletion leaves
     * them.
     */
    private void dropDeleted(NavigableMap<Long, SegmentSummary> closed, long logStartOffset) throws IOException {
        while (!closed.isEmpty()
                && closed.firstEntry().getValue().nextOffset() <= logStartOffset
                && isCorrupt(directory.log(closed.firstKey()))) {
            long number = closed.pollFirstEntry().getKey();
            Path log = directory.log(number);
            corruption.removeIf(range -> range.file().equals(log));
            delete(log);
            delete(directory.index(number));
            manifestStale = true;
        }
    }

    private boolean isCorrupt(Path log) {
        return corruption.stream().anyMatch(range -> range.file().equals(log));
    }

    /** Numbers of the segments before the active one that have any file, oldest first. */
    private SortedSet<Long> olderSegments() throws IOException {
        SortedSet<Long> numbers = new TreeSet<>();
        for (String name : directory.io.list(directory.path())) {
            numbers.add(SegmentNames.number(name, SegmentNames.LOG_SUFFIX));
            numbers.add(SegmentNames.number(name, SegmentNames.INDEX_SUFFIX));
        }
        return numbers.subSet(0L, checkpoint.segmentNumber());
    }

    /**
     * Rebuilds the summaries from newest to oldest, since each segment ends where its successor starts.
     *
     * @param listed the manifest's summaries, if it is valid
     */
    private NavigableMap<Long, SegmentSummary> rebuildFromFiles(
            SegmentHeader active, NavigableMap<Long, SegmentSummary> listed) throws IOException {
        manifestStale = true;
        TreeSet<Long> numbers = new TreeSet<>(olderSegments());
        numbers.addAll(listed.keySet());
        NavigableMap<Long, SegmentSummary> found = new TreeMap<>();
        SegmentHeader next = active;
        for (long number : numbers.descendingSet()) {
            List<SegmentSummary> knownSummaries = knownSummaries(number, listed);
            SegmentHeader header = readHeader(directory.log(number));
            if (header == null && !knownSummaries.isEmpty()) {
                header = knownSummaries.getFirst().header();
            }
            if (header == null && number == 0) {
                header = inferFirstHeader();
            }
            if (header == null || !mayHaveNumber(header, number, numbers, knownSummaries)) {
                // Its entry range is unknown. The gap will be reported as corruption at the end of the previous
                // segment, if there is one.
                continue;
            }
            found.put(number, rebuildSummary(number, header, next, knownSummaries));
            next = header;
        }
        return found;
    }

    /** A number exceeds the base offset only if a predecessor has taken the one before it. */
    private static boolean mayHaveNumber(
            SegmentHeader header, long number, SortedSet<Long> numbers, List<SegmentSummary> known) {
        if (header.baseOffset() >= number) {
            return header.baseOffset() == number;
        }
        return known.isEmpty()
                ? numbers.first() == number || numbers.contains(number - 1)
                : known.getFirst().header().equals(header);
    }

    /** The segment's summaries from its index file and the manifest, where available. */
    private List<SegmentSummary> knownSummaries(long number, NavigableMap<Long, SegmentSummary> listed)
            throws IOException {
        IndexFile index = IndexFile.read(directory.io, directory.index(number));
        return Stream.concat(Stream.ofNullable(index).map(IndexFile::summary), Stream.ofNullable(listed.get(number)))
                .toList();
    }

    private SegmentSummary rebuildSummary(
            long number, SegmentHeader header, SegmentHeader next, List<SegmentSummary> knownSummaries)
            throws IOException {
        Path path = directory.log(number);
        SegmentSummary complete = knownSummaries.stream()
                .filter(summary ->
                        summary.header().equals(header) && summary.logChecksum() != 0 && summary.isFollowedBy(next))
                .findFirst()
                .orElse(null);
        boolean isMissing = !directory.io.exists(path);
        long sizeBytes = isMissing ? 0 : sizeOf(path);
        if (complete != null && (isMissing || complete.logBytes() == sizeBytes)) {
            return complete;
        }
        // Without a recorded length the file may have been truncated; repair determines the real length.
        long endPosition = complete == null ? Math.max(sizeBytes, header.encodedBytes()) : complete.logBytes();
        SegmentStats stats = new SegmentStats(header, directory.settings.indexIntervalBytes());
        SegmentPosition end = new SegmentPosition(next.prefix(), 0, number, endPosition);
        List<CorruptRange> found = new SegmentScan(directory, path, stats, end).run();
        corruption.addAll(found);
        return stats.summary()
                .withFile(endPosition, found.isEmpty() ? FileChecksum.of(directory, path, endPosition) : 0);
    }

    private void reportMissingFiles(NavigableMap<Long, SegmentSummary> closed) throws IOException {
        for (Map.Entry<Long, SegmentSummary> segment : closed.entrySet()) {
            SegmentSummary summary = segment.getValue();
            Path path = directory.log(segment.getKey());
            if (!directory.io.exists(path)) {
                corruption.removeIf(range -> range.file().equals(path));
                corruption.add(new CorruptRange(
                        path,
                        0,
                        summary.logBytes(),
                        summary.header().baseIndex(),
                        summary.lastIndex(),
                        "the file is missing"));
            }
        }
    }

    /** Reads the active segment's header, falling back to its index file or the previous segment. */
    private SegmentHeader activeHeader(NavigableMap<Long, SegmentSummary> closed) throws IOException {
        long number = checkpoint.segmentNumber();
        Path path = directory.log(number);
        SegmentHeader header = readHeader(path);
        if (header != null) {
            return header;
        }
        IndexFile index = IndexFile.read(directory.io, directory.index(number));
        if (index != null) {
            header = index.summary().header();
        } else if (!closed.isEmpty()
                && SegmentNames.next(
                                closed.lastKey(), closed.lastEntry().getValue().nextOffset())
                        == number) {
            header = new SegmentHeader(
                    group, closed.lastEntry().getValue().end(closed.lastKey()).prefix());
        } else {
            header = number == 0 ? inferFirstHeader() : null;
        }
        if (header == null) {
            throw headerLost(path);
        }
        corruption.add(new CorruptRange(
                path,
                0,
                header.encodedBytes(),
                header.baseIndex(),
                header.baseIndex() - 1,
                "the segment header is corrupt or missing"));
        return header;
    }

    /**
     * Infers the lost header of the segment at offset 0, assuming that the log starts at index 1. Returns null for a
     * log reset to a snapshot without records: its first index differs, and it has an index file from its first
     * checkpoint on.
     */
    private @Nullable SegmentHeader inferFirstHeader() throws IOException {
        SegmentHeader beginning = new SegmentHeader(group, LogPrefix.EMPTY);
        ByteBuffer first = ByteBuffer.allocate(EntryFrame.HEADER_BYTES);
        try (FileHandle file = directory.io.open(directory.log(0))) {
            file.read(first, beginning.encodedBytes());
            return EntryHeader.read(first.flip(), 0).index() == 1 ? beginning : null;
        } catch (CorruptEntryException | NoSuchFileException unreadable) {
            return directory.io.exists(directory.index(0)) ? null : beginning;
        }
    }

    private ActiveSegment openActive(SegmentHeader header) throws IOException {
        Path path = directory.log(checkpoint.segmentNumber());
        long endPosition = checkpoint.filePosition();
        if (endPosition < header.encodedBytes() || checkpoint.lastIndex() < header.baseIndex() - 1) {
            throw new IOException("checkpoint " + checkpoint + " is before the first entry of " + path);
        }
        detectLeftovers(path, endPosition);
        Path indexPath = directory.index(checkpoint.segmentNumber());
        IndexFile index = IndexFile.read(directory.io, indexPath);
        boolean usable = index != null
                && index.summary().header().equals(header)
                && index.summary().logBytes() <= endPosition
                && index.summary().lastIndex() <= checkpoint.lastIndex();
        SegmentStats stats = new SegmentStats(header, directory.settings.indexIntervalBytes());
        if (usable && index != null) {
            stats = new SegmentStats(index.summary(), index.index(), directory.settings.indexIntervalBytes());
        } else if (directory.io.exists(indexPath)) {
            delete(indexPath);
        }
        long indexedPosition = usable ? stats.position() : 0;
        corruption.addAll(new SegmentScan(directory, path, stats, checkpoint).run());
        return ActiveSegment.reopened(directory, path, stats, indexedPosition);
    }

    /** Registers data beyond the checkpoint as leftovers. Recreates a missing file, so that appends can continue. */
    private void detectLeftovers(Path path, long endPosition) throws IOException {
        if (!directory.io.exists(path)) {
            directory.create(path).close();
            directoryChanged = true;
        }
        try (OpenFiles.Lease lease = directory.lease(path)) {
            if (lease.handle().size() > endPosition) {
                directory.leftovers.add(path);
            }
        }
    }

    /** Returns null if the header is missing or corrupt. */
    private @Nullable SegmentHeader readHeader(Path path) throws IOException {
        ByteBuffer bytes;
        try (FileHandle file = directory.io.open(path)) {
            bytes = ByteBuffer.allocate((int) Math.min(file.size(), SegmentHeader.MAX_BYTES));
            file.read(bytes, 0);
        } catch (NoSuchFileException missing) {
            return null;
        }
        bytes.flip();
        SegmentHeader header;
        try {
            int length = ChecksumEnvelope.claimedLength(bytes);
            if (length < 0 || length > bytes.limit()) {
                return null;
            }
            header = SegmentHeader.decode(bytes.limit(length));
        } catch (CorruptMetadataException corrupt) {
            return null;
        }
        requireGroup(header.group(), path);
        return header;
    }

    private long sizeOf(Path path) throws IOException {
        try (OpenFiles.Lease lease = directory.lease(path)) {
            return lease.handle().size();
        }
    }

    private void requireGroup(RaftGroupId found, Path path) throws IOException {
        if (!found.equals(group)) {
            throw new IOException(path + " belongs to group " + found + ", not " + group
                    + ": it was moved here from another partition's directory; move it back");
        }
    }
}
