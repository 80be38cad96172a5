package dev.balsa.log.journal;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Splits a frame body into blocks with headers and writes them through one direct buffer, in chunks if necessary. Never
 * rewrites a block of an earlier frame. Not thread-safe.
 */
final class FrameWriter implements RecordCodec.Sink, AutoCloseable {
    /** The disk reads the buffer by DMA, which is faster from contiguous memory than from many small pages. */
    private static final int HUGE_PAGE_BYTES = 2 << 20;

    /** @param directHandle the same file, opened for direct I/O */
    private record Target(JournalFile file, FileHandle directHandle) {}

    private final FileIo io;
    private final long owner;
    private final ByteBuffer staging;
    private final byte[] zeros = new byte[JournalBlock.PAYLOAD_BYTES];

    private JournalBlock.FrameHeader frame = JournalBlock.FrameHeader.BLANK;
    private int firstBlock;
    private int stagedFrom;
    private int blockAt;
    private int payloadFill;
    private @Nullable Target target;

    FrameWriter(FileIo io, long owner, int stagingBytes) {
        if (stagingBytes < JournalBlock.BYTES || stagingBytes % JournalBlock.BYTES != 0) {
            throw new IllegalArgumentException(
                    "staging buffer of " + stagingBytes + " bytes is not a multiple of the block size");
        }
        this.io = io;
        this.owner = owner;
        this.staging = FileIo.aligned(stagingBytes, Math.min(Integer.highestOneBit(stagingBytes), HUGE_PAGE_BYTES));
    }

    /** Begins a frame in the free blocks from {@code block} on. */
    void begin(JournalFile file, int block, JournalBlock.FrameHeader header) throws IOException {
        if (target == null || target.file() != file) {
            close();
            target = new Target(file, io.openDirect(file.path()));
        }
        frame = header;
        firstBlock = block;
        stagedFrom = block;
        blockAt = 0;
        payloadFill = 0;
    }

    @Override
    public void put(byte[] bytes, int from, int length) throws IOException {
        int at = from;
        int end = from + length;
        while (at < end) {
            if (payloadFill == JournalBlock.PAYLOAD_BYTES) {
                finishBlock();
            }
            int chunkBytes = Math.min(end - at, JournalBlock.PAYLOAD_BYTES - payloadFill);
            staging.put(blockAt + JournalBlock.HEADER_BYTES + payloadFill, bytes, at, chunkBytes);
            payloadFill += chunkBytes;
            at += chunkBytes;
        }
    }

    /** Pads and writes the remaining blocks. The frame is then complete but not yet durable. */
    void end() throws IOException {
        staging.put(
                blockAt + JournalBlock.HEADER_BYTES + payloadFill, zeros, 0, JournalBlock.PAYLOAD_BYTES - payloadFill);
        finishBlock();
        flush();
    }

    /** Fsyncs the file of the last frame. */
    void force() throws IOException {
        target().directHandle().force();
    }

    @Override
    public void close() throws IOException {
        Target last = target;
        target = null;
        if (last != null) {
            last.directHandle().close();
        }
    }

    private void finishBlock() throws IOException {
        int block = stagedFrom + blockAt / JournalBlock.BYTES;
        JournalBlock.writeHeader(
                staging, blockAt, owner, frame, target().file().blockCount(), block, block - firstBlock);
        blockAt += JournalBlock.BYTES;
        payloadFill = 0;
        if (blockAt == staging.capacity()) {
            flush();
        }
    }

    private void flush() throws IOException {
        if (blockAt > 0) {
            target().directHandle().write(staging.slice(0, blockAt), (long) stagedFrom * JournalBlock.BYTES);
            stagedFrom += blockAt / JournalBlock.BYTES;
            blockAt = 0;
        }
    }

    private Target target() {
        if (target == null) {
            throw new IllegalStateException("no frame in progress");
        }
        return target;
    }
}
