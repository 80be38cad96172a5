package dev.balsa.log.segment;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.SendfileRead;
import dev.balsa.log.entry.SendfileReads;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;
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
    private int chunkBytes;
    /** Whether a {@link SendfileRead} closes the lease. */
    private boolean isLeasePassedOn;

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
            long roomBytes = Math.min(limitPosition - position, FetchBufferPool.BUFFER_BYTES - EntryFrame.HEADER_BYTES);
            long wantedBytes = wantedBytes(roomBytes, length);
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

    /** Begins a read that leaves large batches in the file, or returns null if the entries should be copied. */
    @Nullable
    SendfileRead open(SendfileReads reads, int maxBytes) throws IOException {
        SendfileRead read = reads.open(lease.handle(), lease, position, header(), endPosition, maxBytes);
        if (read != null) {
            isLeasePassedOn = true;
            // The read knows only of evictions from now on.
            buffer = scratch.limit(0);
        }
        return read;
    }

    /**
     * Verifies the current entry and advances. A large batch passes through the scratch buffer, which stays in the
     * processor's cache. The cursor is unusable once the read is closed.
     *
     * @param limitPosition the entries before this file position will be wanted too
     */
    StoredEntry entry(SendfileRead read, long limitPosition) throws IOException {
        EntryHeader header = header();
        long start = position;
        long wantedEnd = start + wantedBytes(limitPosition - start, header.lengthBytes());
        chunkBytes = Math.clamp(wantedEnd - start, 0, scratch.capacity());
        if (!SendfileRead.staysInFile(header)) {
            return read.addCopy(entry(), start);
        }
        byte[] headers = new byte[EntryFrame.HEADER_BYTES + EntryFrame.BATCH_HEADER_BYTES];
        fill(start, headers.length);
        buffer.get(headers);
        var checksum = new CRC32C();
        long end = start + header.lengthBytes();
        for (long at = start + EntryFrame.BATCH_CHECKSUM_FROM; at < end; ) {
            chunkBytes = Math.clamp(wantedEnd - at, 0, scratch.capacity());
            fill(at, 1);
            int part = (int) Math.min(end - at, buffer.remaining());
            checksum.update(buffer.slice(buffer.position(), part));
            at += part;
        }
        try {
            EntryFrame.verifyPayload(header, ByteBuffer.wrap(headers), 0, (int) checksum.getValue());
        } catch (CorruptEntryException corrupt) {
            throw new CorruptEntryException(path, position, String.valueOf(corrupt.getMessage()));
        }
        skip();
        return read.addInFile(
                header, start, ByteBuffer.wrap(headers).slice(EntryFrame.HEADER_BYTES, EntryFrame.BATCH_HEADER_BYTES));
    }

    /** Batches tend to have equal sizes, so this rarely includes a part of one that does not fit. */
    private static long wantedBytes(long roomBytes, int entryBytes) {
        return Math.max(1, roomBytes / entryBytes) * entryBytes + EntryFrame.HEADER_BYTES;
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
        if (!isLeasePassedOn) {
            lease.close();
        }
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
