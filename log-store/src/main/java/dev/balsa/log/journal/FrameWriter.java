package dev.balsa.log.journal;

import dev.balsa.log.file.FileHandle;
import dev.balsa.log.file.FileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a frame's body into stamped blocks and writes them through one direct buffer, piece by piece if the frame is larger
 * than it. Never touches a block of an earlier frame. One thread.
 */
final class FrameWriter implements RecordCodec.Sink, AutoCloseable {
    /** The disk reads the buffer itself, which takes it less time if it is in one piece there and not in many pages. */
    private static final int LARGE_PAGE_BYTES = 2 << 20;

    /** @param blocks the same file, opened for nothing but what this writes */
    private record Target(JournalFile file, FileHandle blocks) {}

    private final FileIo io;
    private final long owner;
    private final ByteBuffer staging;

    private JournalBlock.Frame frame = JournalBlock.Frame.BLANK;
    private int firstBlock;
    private int stagedFrom;
    private int blockAt;
    private int payloadFill;
    private @Nullable Target target;
    private volatile JournalFormat format = JournalFormat.OLDEST;

    FrameWriter(FileIo io, long owner, int stagingBytes) {
        if (stagingBytes < JournalBlock.BYTES || stagingBytes % JournalBlock.BYTES != 0) {
            throw new IllegalArgumentException(
                    "staging buffer of " + stagingBytes + " bytes is not made of whole blocks");
        }
        this.io = io;
        this.owner = owner;
        this.staging = FileIo.aligned(stagingBytes, Math.min(Integer.highestOneBit(stagingBytes), LARGE_PAGE_BYTES));
    }

    /** May be called from any thread. */
    void useFormat(JournalFormat newFormat) {
        format = newFormat;
    }

    long owner() {
        return owner;
    }

    /** Begins a frame in the free blocks from {@code block} on. */
    void begin(JournalFile into, int block, JournalBlock.Frame of) throws IOException {
        if (target == null || target.file() != into) {
            close();
            target = new Target(into, io.openForBlocks(into.path()));
        }
        frame = of;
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
            int piece = Math.min(end - at, JournalBlock.PAYLOAD_BYTES - payloadFill);
            staging.put(blockAt + JournalBlock.HEADER_BYTES + payloadFill, bytes, at, piece);
            payloadFill += piece;
            at += piece;
        }
    }

    /** Writes what is left. The frame is complete then, and not durable yet. */
    void end() throws IOException {
        for (int i = payloadFill; i < JournalBlock.PAYLOAD_BYTES; i++) {
            staging.put(blockAt + JournalBlock.HEADER_BYTES + i, (byte) 0);
        }
        finishBlock();
        flush();
    }

    /** Makes every frame durable that was written to the same file as the last one. */
    void force() throws IOException {
        target().blocks().force();
    }

    @Override
    public void close() throws IOException {
        Target last = target;
        target = null;
        if (last != null) {
            last.blocks().close();
        }
    }

    private void finishBlock() throws IOException {
        int block = stagedFrom + blockAt / JournalBlock.BYTES;
        JournalBlock.stamp(
                staging, blockAt, owner, frame, target().file().blockCount(), block, block - firstBlock, format);
        blockAt += JournalBlock.BYTES;
        payloadFill = 0;
        if (blockAt == staging.capacity()) {
            flush();
        }
    }

    private void flush() throws IOException {
        if (blockAt > 0) {
            target().blocks().write(staging.slice(0, blockAt), (long) stagedFrom * JournalBlock.BYTES);
            stagedFrom += blockAt / JournalBlock.BYTES;
            blockAt = 0;
        }
    }

    private Target target() {
        if (target == null) {
            throw new IllegalStateException("no frame was begun");
        }
        return target;
    }
}
