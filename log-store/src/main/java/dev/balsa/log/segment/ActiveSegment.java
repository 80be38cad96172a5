package dev.balsa.log.segment;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The segment being appended to, or a rolled segment that is not yet fsynced. Writer only; readers use an {@link
 * ActiveView}.
 */
final class ActiveSegment {
    private final SegmentDirectory directory;
    private final Path path;
    private final long number;
    private final SegmentStats stats;
    private final SegmentOutput output;

    /** Held while there are unsynced bytes, so that an fsync error reaches the descriptor that wrote them. */
    private OpenFiles.@Nullable Lease unforced;

    /** Running checksum of the file; null unless this object has written all of it. */
    private @Nullable RunningChecksum checksum;

    /** The part of the file that an index file on disk covers. */
    private long indexedPosition;

    /** File size found after a crash; 0 if there are no leftover bytes to overwrite. */
    private long leftoverFileBytes;

    private ActiveSegment(SegmentDirectory directory, Path path, SegmentStats stats, SegmentOutput output) {
        this.directory = directory;
        this.path = path;
        this.number = SegmentNames.number(path);
        this.stats = stats;
        this.output = output;
        directory.activePath = path;
    }

    /** Creates the file of a new segment and writes its header. */
    static ActiveSegment create(SegmentDirectory directory, long number, SegmentHeader header) throws IOException {
        Path path = directory.log(number);
        boolean exists = directory.leftovers.claim(path);
        ActiveSegment segment = overLeftovers(
                directory, path, new SegmentStats(header, directory.settings.indexIntervalBytes()), exists);
        if (!exists) {
            // A failed attempt, for example on a full disk, may have left a partial file with this name.
            directory.delete(path);
        }
        OpenFiles.Lease file = exists ? directory.lease(path) : directory.create(path);
        segment.unforced = file;
        segment.checksum = new RunningChecksum(header.encode());
        boolean written = false;
        try {
            segment.write(file.handle(), header.encode(), 0);
            written = true;
        } finally {
            if (!written) {
                segment.close();
            }
        }
        return segment;
    }

    /** Reopens an existing file; {@code indexedPosition} is the extent of its index file. */
    static ActiveSegment reopened(SegmentDirectory directory, Path path, SegmentStats stats, long indexedPosition)
            throws IOException {
        ActiveSegment segment = overLeftovers(directory, path, stats, directory.leftovers.claim(path));
        segment.indexedPosition = indexedPosition;
        return segment;
    }

    /** Continues a repaired segment with its rebuilt statistics. */
    static ActiveSegment repaired(SegmentDirectory directory, ActiveView segment, SegmentStats stats) {
        return new ActiveSegment(directory, segment.path(), stats, segment.output());
    }

    /** @param hasLeftovers whether a crash left data beyond the checkpoint in this file */
    private static ActiveSegment overLeftovers(
            SegmentDirectory directory, Path path, SegmentStats stats, boolean hasLeftovers) throws IOException {
        long leftoverBytes = 0;
        if (hasLeftovers) {
            try (OpenFiles.Lease file = directory.lease(path)) {
                leftoverBytes = file.handle().size();
            }
        }
        SegmentOutput output = new SegmentOutput(directory, path, Math.max(stats.position(), leftoverBytes));
        ActiveSegment segment = new ActiveSegment(directory, path, stats, output);
        segment.leftoverFileBytes = leftoverBytes;
        return segment;
    }

    /** Truncates crash leftovers after the last entry, unless the journal may reference them. */
    void truncateLeftovers() throws IOException {
        if (leftoverFileBytes > stats.position() && !directory.keepsDirectEntries) {
            output.truncate(writable(), stats.position());
        }
        leftoverFileBytes = 0;
    }

    /** Gives the file its final size, removing padding and direct-to-segment entries that were never committed. */
    void seal() throws IOException {
        // The journal thread may still write entries that a cancelled copy has appended already.
        output.stopDirectIo();
        output.truncate(writable(), stats.position());
    }

    /** Counts the entries from {@code from} on that belong in this segment. */
    int countFitting(List<Entry> entries, int from) {
        long defaultBytes = directory.settings.segmentBytes();
        RollPolicy policy = stats.rollPolicy();
        int count = 0;
        while (from + count < entries.size() && !policy.rollsBefore(entries.get(from + count), defaultBytes)) {
            policy = policy.with(entries.get(from + count));
            count++;
        }
        return count;
    }

    void append(List<Entry> entries) throws IOException {
        FileHandle file = writable();
        EntryWriter.Target target = usesDirectIo(entries)
                ? (bytes, position) -> output.writeDirect(file, bytes, position)
                : (bytes, position) -> write(file, bytes, position);
        EntryWriter.write(entries, stats.position(), directory.pool.writeBuffers, target);
        adopt(entries);
    }

    private boolean usesDirectIo(List<Entry> entries) {
        if (!directory.prefersDirectIo() || directory.hasBacklog) {
            return false;
        }
        long bytes = 0;
        for (Entry entry : entries) {
            bytes += entry.sizeBytes();
        }
        return bytes >= directory.settings.minDirectAppendBytes();
    }

    /** Adds entries that are already in the file after the last one, as a {@link DirectSegmentWriter} leaves them. */
    void adopt(List<Entry> entries) throws IOException {
        writable();
        RunningChecksum crc = checksum;
        for (Entry entry : entries) {
            if (crc != null) {
                crc.add(entry);
            }
            stats.add(entry);
        }
    }

    private FileHandle writable() throws IOException {
        OpenFiles.Lease file = unforced;
        if (file == null) {
            file = directory.lease(path);
            unforced = file;
        }
        return file.handle();
    }

    /** Starts asynchronous writeback, to shorten the next {@link #force}. */
    void startWriteback() {
        if (unforced != null) {
            unforced.handle().startWriteback();
        }
    }

    /** Fsyncs the file if it has unsynced bytes. */
    void force(SmallFile.Syncer syncer) throws IOException {
        if (unforced != null) {
            syncer.force(unforced.handle());
            close();
        }
    }

    boolean isForced() {
        return unforced == null;
    }

    /** Releases the file. Unsynced bytes may be lost. */
    void close() throws IOException {
        if (unforced != null) {
            unforced.close();
            unforced = null;
        }
    }

    /** Releases the file and the memory of a log that is closing. */
    void release() throws IOException {
        output.forgetLastBlock();
        close();
    }

    /** Whether the index file lags by at least this many bytes. */
    boolean isIndexBehind(long bytes) {
        return !isCorrupt() && stats.position() - indexedPosition >= bytes;
    }

    /** Whether the header is this segment's only record of the preceding log, since it has no index file yet. */
    boolean needsHeaderBackup() {
        return !isCorrupt() && indexedPosition == 0 && stats.header().baseIndex() > 1;
    }

    /** A corrupt segment must not get an index file, which would hide the corruption from the next recovery. */
    boolean isCorrupt() {
        return stats.isCorrupt();
    }

    /** Replaces the index file by one that covers everything so far, which must have been forced. */
    void writeIndex(SegmentSummary summary, SmallFile.Syncer syncer) throws IOException {
        new IndexFile(summary, stats.index()).write(directory.io, directory.index(number), syncer);
        indexedPosition = stats.position();
    }

    /** The summary of the closed segment, including the file checksum. */
    SegmentSummary finalSummary() throws IOException {
        int crc = checksum == null ? readChecksum() : checksum.value();
        return stats.summary().withFile(stats.position(), crc);
    }

    /** A file that has lost its end must not fail the roll. Reads and the scrub report it, and a peer repairs it. */
    private int readChecksum() throws IOException {
        long sizeBytes;
        try (OpenFiles.Lease file = directory.lease(path)) {
            sizeBytes = file.handle().size();
        }
        return FileChecksum.of(directory, path, Math.min(sizeBytes, stats.position()));
    }

    SegmentPosition end() {
        return stats.end(number);
    }

    ActiveView view() {
        return new ActiveView(
                path,
                output,
                stats.header(),
                stats.lastIndex(),
                stats.nextOffset(),
                stats.position(),
                stats.progressBytes(),
                stats.maxTimestampMs(),
                stats.index(),
                stats.index().count(),
                stats.firstAppendTimeMs(),
                stats.lastAppendTimeMs(),
                stats.control(),
                stats.terms(),
                stats.configurations());
    }

    /** A view as a closed segment whose index file does not exist yet. */
    ClosedSegment closedView() {
        return new ClosedSegment(path, stats.summary(), stats.index());
    }

    Path path() {
        return path;
    }

    SegmentSummary summary() {
        return stats.summary();
    }

    long logStartOffset() {
        return stats.control().logStartOffset();
    }

    SparseIndex index() {
        return stats.index();
    }

    /**
     * Pads a write over leftovers to the block boundary if the buffer allows, since a partial write to an uncached page
     * must read it first.
     */
    private ByteBuffer padToBlock(ByteBuffer bytes, long at) {
        long end = at + bytes.remaining();
        int padding = (int) Math.min(-end & (FileIo.BLOCK_BYTES - 1), leftoverFileBytes - end);
        if (padding <= 0 || directory.keepsDirectEntries || padding > bytes.capacity() - bytes.limit()) {
            return bytes;
        }
        int from = bytes.limit();
        return bytes.duplicate().limit(from + padding).put(from, new byte[padding]);
    }

    private void write(FileHandle file, ByteBuffer bytes, long at) throws IOException {
        output.write(file, padToBlock(bytes, at), at);
    }
}
