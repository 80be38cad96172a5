package dev.balsa.log.journal;

import dev.balsa.log.io.FileIo;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The layout of a 4 KiB journal block, the unit of atomic disk writes. Big-endian:
 *
 * <pre>
 *  0 magic u32          "BJB1"
 *  4 checksum u32       CRC32C over bytes 8..4096
 *  8 owner u64          the data directory's id, folded to 64 bits, and the journal's number
 * 16 generation u64     of the file when the block was written; 0 in a block that never held a frame
 * 24 lsn u64            of the frame
 * 32 durableLsn u64     frames up to here were synced before this frame was built
 * 40 blockInFile u32
 * 44 blockInFrame u32
 * 48 blockCount u32     of the frame
 * 52 bodyLength u32     of the frame, over all its blocks
 * 56 fileBlocks u32     blocks in the whole file, to detect truncation
 * 60 flags u16          {@link #REWRITTEN}, {@link #SEAL}, {@link #CATALOG}
 * 62 format u16         {@link #FORMAT}
 * 64 payload            the next 4032 bytes of the body, padded with zeros
 * </pre>
 *
 * The frame header is repeated in every block, so that a single surviving block gives the frame's extent
 * and proves what was durable before it. The checksum covers the generation: a recycled file is full of old blocks
 * that are otherwise valid.
 */
final class JournalBlock {
    static final short FORMAT = 4;

    static final int BYTES = FileIo.BLOCK_BYTES;
    static final int HEADER_BYTES = 64;
    static final int PAYLOAD_BYTES = BYTES - HEADER_BYTES;

    /** The frame was rewritten by recovery and takes effect only with a seal. */
    static final int REWRITTEN = 1;
    /** Ends a recovery; written after all rewritten frames were fsynced. */
    static final int SEAL = 2;
    /** The frame holds catalog records (group lifecycle and checkpoints), which recovery reads first. */
    static final int CATALOG = 4;

    static final int MAGIC = 0x424A4231;

    private static final int CHECKSUM_AT = 4;
    private static final int COVERED_AT = 8;
    private static final int GENERATION_AT = 16;
    private static final int LSN_AT = 24;
    private static final int DURABLE_LSN_AT = 32;
    private static final int BLOCK_IN_FILE_AT = 40;
    private static final int BLOCK_IN_FRAME_AT = 44;
    private static final int BLOCK_COUNT_AT = 48;
    private static final int BODY_LENGTH_AT = 52;
    private static final int FILE_BLOCKS_AT = 56;
    private static final int FLAGS_AT = 60;
    private static final int FORMAT_AT = 62;

    private JournalBlock() {}

    /** The header fields repeated in every block of a frame. */
    record FrameHeader(long generation, long lsn, long durableLsn, int blockCount, int bodyLength, int flags) {
        /** The header of blocks that never held a frame. */
        static final FrameHeader BLANK = new FrameHeader(0, 0, 0, 0, 0, 0);
    }

    static int blocksFor(int bodyLength) {
        return Math.max(1, (bodyLength + PAYLOAD_BYTES - 1) / PAYLOAD_BYTES);
    }

    /** Writes the header and checksum of the block at {@code at}, whose payload must be filled in. */
    static void writeHeader(
            ByteBuffer buffer,
            int at,
            long owner,
            FrameHeader frame,
            int fileBlocks,
            int blockInFile,
            int blockInFrame) {
        buffer.putInt(at, MAGIC);
        buffer.putLong(at + COVERED_AT, owner);
        buffer.putLong(at + GENERATION_AT, frame.generation());
        buffer.putLong(at + LSN_AT, frame.lsn());
        buffer.putLong(at + DURABLE_LSN_AT, frame.durableLsn());
        buffer.putInt(at + BLOCK_IN_FILE_AT, blockInFile);
        buffer.putInt(at + BLOCK_IN_FRAME_AT, blockInFrame);
        buffer.putInt(at + BLOCK_COUNT_AT, frame.blockCount());
        buffer.putInt(at + BODY_LENGTH_AT, frame.bodyLength());
        buffer.putInt(at + FILE_BLOCKS_AT, fileBlocks);
        buffer.putShort(at + FLAGS_AT, (short) frame.flags());
        buffer.putShort(at + FORMAT_AT, FORMAT);
        buffer.putInt(at + CHECKSUM_AT, checksum(buffer, at));
    }

    /** Whether the block is intact and belongs to this position and directory, in any generation. */
    static boolean isValid(ByteBuffer buffer, int at, long owner, int blockInFile) {
        return buffer.getInt(at) == MAGIC
                && buffer.getInt(at + CHECKSUM_AT) == checksum(buffer, at)
                && buffer.getLong(at + COVERED_AT) == owner
                && buffer.getInt(at + BLOCK_IN_FILE_AT) == blockInFile;
    }

    static int format(ByteBuffer buffer, int at) {
        return Short.toUnsignedInt(buffer.getShort(at + FORMAT_AT));
    }

    static FrameHeader frame(ByteBuffer buffer, int at) {
        return new FrameHeader(
                generation(buffer, at),
                buffer.getLong(at + LSN_AT),
                buffer.getLong(at + DURABLE_LSN_AT),
                buffer.getInt(at + BLOCK_COUNT_AT),
                buffer.getInt(at + BODY_LENGTH_AT),
                buffer.getShort(at + FLAGS_AT));
    }

    static long generation(ByteBuffer buffer, int at) {
        return buffer.getLong(at + GENERATION_AT);
    }

    static int fileBlocks(ByteBuffer buffer, int at) {
        return buffer.getInt(at + FILE_BLOCKS_AT);
    }

    static int blockInFrame(ByteBuffer buffer, int at) {
        return buffer.getInt(at + BLOCK_IN_FRAME_AT);
    }

    private static int checksum(ByteBuffer buffer, int at) {
        CRC32C crc = new CRC32C();
        int position = buffer.position();
        int limit = buffer.limit();
        buffer.limit(at + BYTES).position(at + COVERED_AT);
        crc.update(buffer);
        buffer.limit(limit).position(position);
        return (int) crc.getValue();
    }
}
