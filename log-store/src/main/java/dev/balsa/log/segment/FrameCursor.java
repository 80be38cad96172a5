package dev.balsa.log.segment;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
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
    private final ByteBuffer buffer;
    private final long endPosition;
    private final int chunkBytes;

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
        this.buffer = buffers.acquire().limit(0);
    }

    boolean atEnd() {
        return position >= endPosition;
    }

    long position() {
        return position;
    }

    long bytesToEnd() {
        return endPosition - position;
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
        copyTo(frame, 0);
        Entry entry;
        try {
            entry = EntryFrame.ofFrame(frame);
        } catch (CorruptEntryException corrupt) {
            throw new CorruptEntryException(path, position, String.valueOf(corrupt.getMessage()));
        }
        skip();
        return entry;
    }

    /** Reads the current entry into {@code memory} and advances. */
    StoredEntry entry(ReadBuffers memory) throws IOException {
        EntryHeader header = header();
        ByteBuffer target = memory.reserve(header.lengthBytes());
        int from = target.position();
        int at = target.arrayOffset() + from;
        copyTo(target.array(), at);
        try {
            EntryFrame.verifyPayload(header, target.array(), at);
        } catch (CorruptEntryException corrupt) {
            throw new CorruptEntryException(path, position, String.valueOf(corrupt.getMessage()));
        }
        target.position(from + header.lengthBytes());
        skip();
        return new StoredEntry(
                header, target.slice(from + EntryFrame.HEADER_BYTES, header.lengthBytes() - EntryFrame.HEADER_BYTES));
    }

    private void copyTo(byte[] target, int at) throws IOException {
        int length = header().lengthBytes();
        for (int done = 0; done < length; ) {
            // Consume buffered bytes first, so that nothing is read twice.
            int rest = length - done;
            fill(position + done, position + done < bufferEndPosition ? 1 : Math.min(rest, buffer.capacity()));
            int part = Math.min(rest, buffer.remaining());
            buffer.get(target, at + done, part);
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
        buffers.release(buffer);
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
        long bufferStart = bufferEndPosition - buffer.limit();
        if (at >= bufferStart && at + bytes <= bufferEndPosition) {
            buffer.position((int) (at - bufferStart));
            return;
        }
        long wanted = Math.min(endPosition - at, Math.max(bytes, chunkBytes));
        buffer.clear().limit((int) Math.min(wanted, buffer.capacity()));
        int read = lease.handle().read(buffer, at);
        buffer.flip();
        bufferEndPosition = at + read;
        if (read < bytes) {
            throw new CorruptEntryException(path, at + read, "unexpected end of file");
        }
    }
}
