package dev.balsa.log.segment;

import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes uncommitted entries to their final position in the active segment, which depends only on the preceding
 * entries. The log ignores them until it {@linkplain SegmentedLog#adopt adopts} them, and recovery does unless the
 * journal references them. Used by one thread, which need not be the log's writer.
 */
public final class DirectSegmentWriter implements AutoCloseable {
    private final SegmentDirectory directory;
    private final SegmentHeader header;
    private final OpenFiles.Lease file;
    private final OpenFiles.@Nullable Lease directIo;
    private RollPolicy policy;
    private long nextIndex;

    private DirectSegmentWriter(SegmentDirectory directory, ActiveView segment, SegmentPosition end)
            throws IOException {
        this.directory = directory;
        this.header = segment.header();
        this.file = directory.lease(segment.path());
        try {
            this.directIo = directory.leaseDirect(segment.path());
        } catch (IOException | RuntimeException e) {
            try (file) {
                throw e;
            }
        }
        this.policy = new RollPolicy(
                end.filePosition(),
                end.lastKind(),
                end.nextOffset() > header.baseOffset(),
                segment.control().segmentBytes());
        this.nextIndex = end.lastIndex() + 1;
    }

    /** Opens a writer after the log's last entry; null if it has no segment yet. */
    static @Nullable DirectSegmentWriter atEndOf(LogView log, SegmentDirectory directory) throws IOException {
        ActiveView segment = log.active();
        return segment == null ? null : new DirectSegmentWriter(directory, segment, log.end());
    }

    /** The segment's base offset. */
    public long baseOffset() {
        return header.baseOffset();
    }

    /** Index of the entry expected at the current position. */
    public long nextIndex() {
        return nextIndex;
    }

    /**
     * Advances past the next entries without writing them.
     *
     * @return whether all belong in this segment; if not, the writer is no longer usable
     */
    public boolean skip(List<Entry> entries) {
        long defaultBytes = directory.settings.segmentBytes();
        for (Entry entry : entries) {
            if (entry.index() != nextIndex || policy.rollsBefore(entry, defaultBytes)) {
                return false;
            }
            policy = policy.with(entry);
            nextIndex++;
        }
        return true;
    }

    /**
     * Writes the next entries; durable after {@link #force}.
     *
     * @return null, with nothing written, unless all belong in this segment
     */
    public @Nullable EntryRefs write(List<Entry> entries) throws IOException {
        long position = policy.position();
        if (!skip(entries)) {
            return null;
        }
        EntryWriter.write(entries, position, directory.pool.writeBuffers, this::write);
        return new EntryRefs(
                header.baseOffset(),
                position,
                entries.stream().map(EntryFrame::header).toList());
    }

    /**
     * Uses direct I/O for data that will not be read soon, since filling the page cache dominates the cost of a write.
     * Partial blocks are buffered, because another thread may be writing the rest of the block.
     */
    private void write(ByteBuffer bytes, long at) throws IOException {
        int from = bytes.position();
        int head = (int) (-at & (FileIo.BLOCK_BYTES - 1));
        int alignedBytes = (bytes.remaining() - head) & -FileIo.BLOCK_BYTES;
        if (directIo == null || alignedBytes <= 0) {
            file.handle().write(bytes, at);
            return;
        }
        file.handle().write(bytes.slice(from, head), at);
        directIo.handle().write(bytes.slice(from + head, alignedBytes), at + head);
        file.handle().write(bytes.position(from + head + alignedBytes), at + head + alignedBytes);
    }

    /** Starts asynchronous writeback, to shorten the next {@link #force}. */
    public void startWriteback() {
        file.handle().startWriteback();
    }

    /** Fsyncs the segment. An error is fatal. */
    public void force() throws IOException {
        file.handle().force();
    }

    @Override
    public void close() throws IOException {
        try (file) {
            if (directIo != null) {
                directIo.close();
            }
        }
    }
}
