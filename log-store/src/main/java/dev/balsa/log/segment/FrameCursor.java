package dev.balsa.log.segment;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.MappedRead;
import dev.balsa.log.entry.MappedReads;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the entries of a segment file through a pooled buffer. Verifies every header and its continuity, and
 * the payloads of returned entries. Not thread-safe.
 */
final class FrameCursor implements AutoCloseable {
    private final BufferPool buffers;
    private final Path path;
    private final OpenFiles.Lease lease;
    private final ByteBuffer scratch;
    private final long endPosition;
    private final int chunkBytes;

    private ByteBuffer buffer;
    /** Whether the buffer backs returned entries, as opposed to being the scratch buffer. */
    private boolean isBufferShared;
    /** File position after the buffer's last byte. */
    private long bufferEndPosition;

    private long position;
    private long expectedIndex;
    private long expectedOffset;
    private @Nullable EntryHeader current;

    /**
     * @param endPosition read limit, exclusive
     * @param expectedIndex index of the entry at {@code position}
     * @param expectedOffset its base offset
     * @param chunkBytes read size; exceeded only when an entry requires it
     */
    FrameCursor(
            SegmentDirectory directory,
            Path path,
            long position,
            long endPosition,
            long expectedIndex,
            long expectedOffset,
            int chunkBytes)
            throws IOException {
        this.buffers = directory.pool.readBuffers;
        this.path = path;
        this.endPosition = endPosition;
        this.chunkBytes = chunkBytes;
        this.position = position;
        this.expectedIndex = expectedIndex;
        this.expectedOffset = expectedOffset;
        try {
            this.lease = directory.lease(path);
        } catch (NoSuchFileException missing) {
            throw new CorruptEntryException(path, 0, "the file is missing");
        }
        this.scratch = buffers.acquire().limit(0);
        this.buffer = scratch;
    }

    boolean atEnd() {
        return position >= endPosition;
    }

    long position() {
        return position;
    }

    /** The end position, or the file size if the file was truncated. */
    long readableEnd() throws IOException {
        return Math.min(endPosition, lease.handle().size());
    }

    /** The header of the current entry. */
    EntryHeader header() throws IOException {
        if (current == null) {
            current = verifiedHeader();
        }
        return current;
    }

    /** Reads the current entry and advances. */
    Entry entry() throws IOException {
        byte[] frame = new byte[header().lengthBytes()];
        copyTo(frame);
        Entry entry;
        try {
            entry = EntryFrame.ofFrame(frame);
        } catch (CorruptEntryException corrupt) {
            throw new CorruptEntryException(path, position, String.valueOf(corrupt.getMessage()));
        }
        skip();
        return entry;
    }

    /**
     * Reads the current entry straight into {@code memory}, verifies it there, and advances.
     *
     * @param limitPosition the entries before this file position will be wanted too
     */
    StoredEntry entry(ReadBuffers memory, long limitPosition) throws IOException {
        EntryHeader header = header();
        int length = header.lengthBytes();
        if (!isBufferShared || !seek(position, length)) {
            // Batches tend to have equal sizes, so this rarely reads a part of one that does not fit.
            long roomBytes = Math.min(limitPosition - position, FetchBufferPool.BUFFER_BYTES - EntryFrame.HEADER_BYTES);
            long wantedBytes = Math.max(1, roomBytes / length) * length + EntryFrame.HEADER_BYTES;
            isBufferShared = true;
            load(memory.reserve((int) Math.min(wantedBytes, endPosition - position)), position, length);
        }
        int at = buffer.position();
        try {
            EntryFrame.verifyPayload(header, buffer, at);
        } catch (CorruptEntryException corrupt) {
            throw new CorruptEntryException(path, position, String.valueOf(corrupt.getMessage()));
        }
        skip();
        return new StoredEntry(header, buffer.slice(at + EntryFrame.HEADER_BYTES, length - EntryFrame.HEADER_BYTES));
    }

    /** Maps the entries from the current one on, or returns null if they should be copied. */
    @Nullable
    MappedRead map(MappedReads reads, int maxBytes) throws IOException {
        return reads.open(lease.handle(), position, header(), endPosition, maxBytes);
    }

    /** Verifies the current entry in the mapping, and advances. The cursor is unusable once the read is closed. */
    StoredEntry entry(MappedRead read) throws IOException {
        StoredEntry entry = read.verify(header(), position);
        buffer = read.loadedBytes();
        bufferEndPosition = read.loadedEndPosition();
        skip();
        return entry;
    }

    private void copyTo(byte[] target) throws IOException {
        int length = header().lengthBytes();
        for (int done = 0; done < length; ) {
            // Consume buffered bytes first, so that nothing is read twice.
            int rest = length - done;
            fill(position + done, position + done < bufferEndPosition ? 1 : Math.min(rest, scratch.capacity()));
            int part = Math.min(rest, buffer.remaining());
            buffer.get(target, done, part);
            done += part;
        }
    }

    /** Advances without reading the current entry's payload. */
    void skip() throws IOException {
        EntryHeader header = header();
        moveTo(position + header.lengthBytes(), header.index() + 1, header.nextOffset());
    }

    void moveTo(long position, long expectedIndex, long expectedOffset) {
        this.position = position;
        this.expectedIndex = expectedIndex;
        this.expectedOffset = expectedOffset;
        this.current = null;
    }

    /** The valid header at a position, whatever its index, or null. Used to resynchronize after corruption. */
    @Nullable
    EntryHeader validHeaderAt(long at) throws IOException {
        if (endPosition - at < EntryFrame.HEADER_BYTES) {
            return null;
        }
        fill(at, EntryFrame.HEADER_BYTES);
        if (!EntryHeader.isLikelyAt(buffer, buffer.position())) {
            return null;
        }
        try {
            EntryHeader header = EntryHeader.read(buffer, buffer.position());
            return header.lengthBytes() <= endPosition - at ? header : null;
        } catch (CorruptEntryException noHeaderHere) {
            return null;
        }
    }

    @Override
    public void close() throws IOException {
        buffers.release(scratch);
        lease.close();
    }

    private EntryHeader verifiedHeader() throws IOException {
        if (endPosition - position < EntryFrame.HEADER_BYTES) {
            throw new CorruptEntryException(
                    path, position, "too few bytes for entry " + expectedIndex + " before the end");
        }
        fill(position, EntryFrame.HEADER_BYTES);
        EntryHeader header;
        try {
            header = EntryHeader.read(buffer, buffer.position());
        } catch (CorruptEntryException corrupt) {
            throw new CorruptEntryException(path, position, String.valueOf(corrupt.getMessage()));
        }
        if (header.index() != expectedIndex || header.baseOffset() != expectedOffset) {
            throw new CorruptEntryException(
                    path,
                    position,
                    "entry " + header.index() + " with offset " + header.baseOffset() + " found instead of entry "
                            + expectedIndex + " with offset " + expectedOffset);
        }
        if (header.lengthBytes() > endPosition - position) {
            throw new CorruptEntryException(
                    path, position, "entry " + header.index() + " extends beyond the end of the segment");
        }
        return header;
    }

    /** Buffers {@code bytes} bytes from file position {@code at} and positions the buffer there. */
    private void fill(long at, int bytes) throws IOException {
        if (!seek(at, bytes)) {
            long wanted = Math.min(endPosition - at, Math.max(bytes, chunkBytes));
            isBufferShared = false;
            load(scratch.clear().limit((int) Math.min(wanted, scratch.capacity())), at, bytes);
        }
    }

    /** Positions the buffer at these bytes, if it holds them. */
    private boolean seek(long at, int bytes) {
        long bufferStart = bufferEndPosition - buffer.limit();
        boolean isBuffered = at >= bufferStart && at + bytes <= bufferEndPosition;
        if (isBuffered) {
            buffer.position((int) (at - bufferStart));
        }
        return isBuffered;
    }

    private void load(ByteBuffer target, long at, int bytes) throws IOException {
        buffer = target;
        int read = lease.handle().read(buffer, at);
        buffer.flip();
        bufferEndPosition = at + read;
        if (read < bytes) {
            throw new CorruptEntryException(path, at + read, "unexpected end of file");
        }
    }
}
