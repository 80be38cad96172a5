package dev.balsa.log.segment;

import static dev.balsa.log.io.FileIo.BLOCK_BYTES;

import dev.balsa.log.io.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Performs all writes to one active segment, with buffered or direct I/O. Both change the same bytes, except that
 * direct I/O may extend the file with zeros to the end of a block. Neither is durable before an fsync.
 *
 * <p>Direct I/O writes whole blocks. A block that the new bytes fill only partly is completed from memory if the rest
 * of it is known, and otherwise left to the page cache.
 *
 * <p>Thread-safe. Writes exclude each other, because the kernel keeps its cache coherent with direct writes only if no
 * page is modified meanwhile. Reads need no lock: the kernel evicts the written pages, and the bytes that readers may
 * see are the same before and after.
 */
final class SegmentOutput {
    private static final ByteBuffer ZEROS = ByteBuffer.allocate(BLOCK_BYTES).asReadOnlyBuffer();

    private final SegmentDirectory directory;
    private final Path path;

    /** From here on, the file holds only zeros, or nothing. Earlier bytes may belong to another writer. */
    private long writtenEnd;

    /** Whether the block that contains {@link #writtenEnd} was put into the pool's {@link LastBlocks}. */
    private boolean hasLastBlock;

    private boolean allowsDirectIo = true;

    /** @param fileBytes at least the current size of the file */
    SegmentOutput(SegmentDirectory directory, Path path, long fileBytes) {
        this.directory = directory;
        this.path = path;
        this.writtenEnd = fileBytes;
    }

    /** Writes through the page cache. */
    synchronized void write(FileHandle file, ByteBuffer bytes, long position) throws IOException {
        onWrite(position + bytes.remaining());
        file.write(bytes, position);
    }

    /**
     * Writes with direct I/O as far as possible.
     *
     * @param file the file, opened for buffered I/O
     * @param bytes an aligned buffer of whole blocks, whose position has the same offset in its block as {@code
     *     position}. Its content outside the remaining bytes is overwritten
     */
    synchronized void writeDirect(FileHandle file, ByteBuffer bytes, long position) throws IOException {
        try (OpenFiles.Lease direct = leaseDirect()) {
            if (direct != null && direct.handle().isDirect()) {
                writeBlocks(file, direct.handle(), bytes, position);
                return;
            }
        }
        stopDirectIo();
        write(file, bytes, position);
    }

    private OpenFiles.@Nullable Lease leaseDirect() throws IOException {
        try {
            return allowsDirectIo ? directory.leaseDirect(path) : null;
        } catch (NoSuchFileException deleted) {
            // The scrub reports the missing file, and a peer repairs it.
            return null;
        }
    }

    private void writeBlocks(FileHandle file, FileHandle direct, ByteBuffer bytes, long position) throws IOException {
        ByteBuffer buffer = bytes.duplicate().clear();
        int from = bytes.position();
        int to = bytes.limit();
        long bufferAt = position - from;
        boolean mayPad = bufferAt + to >= writtenEnd;
        int blocksFrom = completeFirstBlock(buffer, from, position) ? floor(from) : ceiling(from);
        int blocksTo = mayPad ? ceiling(to) : floor(to);
        if (blocksFrom >= blocksTo) {
            write(file, bytes, position);
            return;
        }
        onWrite(bufferAt + to);
        if (blocksFrom > from) {
            file.write(buffer.slice(from, blocksFrom - from), position);
        }
        if (blocksTo > to) {
            buffer.put(to, ZEROS, 0, blocksTo - to);
        }
        direct.write(buffer.slice(blocksFrom, blocksTo - blocksFrom), bufferAt + blocksFrom);
        if (blocksTo < to) {
            file.write(buffer.slice(blocksTo, to - blocksTo), bufferAt + blocksTo);
        } else if (blocksTo > to) {
            byte[] block = new byte[to - floor(to)];
            buffer.get(floor(to), block);
            directory.pool.lastBlocks.put(this, block);
            hasLastBlock = true;
        }
        bytes.position(to);
        if (direct.isDirect()) {
            directory.pool.directIoBytes.add(Math.min(to, blocksTo) - Math.max(from, blocksFrom));
        }
    }

    /** Fills the buffer's block before {@code from} with the file's content; returns false if that is unknown. */
    private boolean completeFirstBlock(ByteBuffer buffer, int from, long position) {
        int length = from - floor(from);
        long blockAt = position - length;
        if (blockAt >= writtenEnd) {
            buffer.put(floor(from), ZEROS, 0, length);
            return true;
        }
        byte[] block = hasLastBlock && blockAt == lastBlockAt() ? directory.pool.lastBlocks.get(this) : null;
        if (block != null) {
            buffer.put(floor(from), Arrays.copyOf(block, length));
        }
        return block != null || length == 0;
    }

    /** Precedes each write, since one that fails may have written a part. */
    private void onWrite(long end) {
        if (end > lastBlockAt()) {
            forgetLastBlock();
        }
        writtenEnd = Math.max(writtenEnd, end);
    }

    /** Truncates the file, unless it is shorter. */
    synchronized void truncate(FileHandle file, long size) throws IOException {
        forgetLastBlock();
        if (file.size() > size) {
            file.truncate(size);
        }
        writtenEnd = Math.min(writtenEnd, size);
    }

    /** Makes all later writes use the page cache, so that none of them pads the file. */
    synchronized void stopDirectIo() throws IOException {
        if (allowsDirectIo) {
            allowsDirectIo = false;
            forgetLastBlock();
            directory.pool.files.invalidateDirect(directory, path);
        }
    }

    synchronized void forgetLastBlock() {
        if (hasLastBlock) {
            hasLastBlock = false;
            directory.pool.lastBlocks.remove(this);
        }
    }

    private long lastBlockAt() {
        return writtenEnd & -BLOCK_BYTES;
    }

    private static int floor(int offset) {
        return offset & -BLOCK_BYTES;
    }

    private static int ceiling(int offset) {
        return floor(offset + BLOCK_BYTES - 1);
    }
}
