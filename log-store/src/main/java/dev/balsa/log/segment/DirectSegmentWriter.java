package dev.balsa.log.segment;

import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes uncommitted entries to their final position in the active segment, which depends only on the preceding
 * entries. The log ignores them until it {@linkplain SegmentedLog#adopt adopts} them, and recovery does unless the
 * journal references them. Used by one thread at a time, which need not be the log's writer.
 */
public final class DirectSegmentWriter implements AutoCloseable {
    private final SegmentDirectory directory;
    private final long segmentNumber;
    private final OpenFiles.Lease file;
    private final SegmentOutput output;
    private final boolean prefersDirectIo;
    private RollPolicy policy;
    private long nextIndex;

    private DirectSegmentWriter(SegmentDirectory directory, ActiveView segment, SegmentPosition end)
            throws IOException {
        this.directory = directory;
        this.segmentNumber = end.segmentNumber();
        this.file = directory.lease(segment.path());
        this.output = segment.output();
        this.prefersDirectIo = directory.prefersDirectIo();
        this.policy = new RollPolicy(
                end.filePosition(),
                end.lastKind(),
                end.nextOffset() > segment.header().baseOffset(),
                segment.control().segmentBytes());
        this.nextIndex = end.lastIndex() + 1;
    }

    /** Opens a writer after the log's last entry; null if it has no segment yet. */
    static @Nullable DirectSegmentWriter atEndOf(LogView log, SegmentDirectory directory) throws IOException {
        ActiveView segment = log.active();
        return segment == null ? null : new DirectSegmentWriter(directory, segment, log.end());
    }

    public long segmentNumber() {
        return segmentNumber;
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
                segmentNumber,
                position,
                entries.stream().map(EntryFrame::header).toList());
    }

    private void write(ByteBuffer bytes, long position) throws IOException {
        if (prefersDirectIo) {
            output.writeDirect(file.handle(), bytes, position);
        } else {
            output.write(file.handle(), bytes, position);
        }
    }

    /** Whether {@link #write(List)} tries direct I/O, and so waits for the disk. */
    public boolean prefersDirectIo() {
        return prefersDirectIo;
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
        file.close();
    }
}
