package dev.balsa.common.compression;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import net.jpountz.xxhash.XXHash32;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Decodes the LZ4 frame format 1.6 with all its options except dictionaries. lz4-java cannot read linked blocks, which
 * liblz4 writes by default. Like Kafka, this ignores the content size, the content checksum and any bytes after the
 * last frame; the batch's CRC covers the same data.
 */
final class Lz4Stream extends BlockStream {
    private static final LZ4SafeDecompressor BLOCKS =
            LZ4Factory.fastestInstance().safeDecompressor();
    private static final XXHash32 HASH = XXHashFactory.fastestInstance().hash32();

    private static final int MAGIC = 0x184D2204;
    /** Its lowest four bits are arbitrary. */
    private static final int SKIPPABLE_MAGIC = 0x184D2A50;

    private static final int VERSION_1 = 0x40;
    private static final int INDEPENDENT_BLOCKS = 0x20;
    private static final int BLOCK_CHECKSUM = 0x10;
    private static final int CONTENT_SIZE = 0x08;
    private static final int CONTENT_CHECKSUM = 0x04;
    private static final int OPTIONS = INDEPENDENT_BLOCKS | BLOCK_CHECKSUM | CONTENT_SIZE | CONTENT_CHECKSUM;

    private static final int HISTORY_BYTES = 64 << 10;
    private static final int MIN_MATCH_BYTES = 4;
    /** Each byte of a block yields at most this many. */
    private static final int MAX_RATIO = 255;

    private final byte[] compressed;
    private final ByteBuffer in;
    private boolean isInFrame;
    private int flags;
    private int maxBlockBytes;
    /** An independent block, or the recent output of a frame with linked blocks. */
    private byte[] buffer = new byte[0];

    private int bufferEnd;

    Lz4Stream(byte[] compressed) throws IOException {
        this.compressed = compressed;
        this.in = ByteBuffer.wrap(compressed).order(ByteOrder.LITTLE_ENDIAN);
        if (!openFrame()) {
            throw new IOException("the payload is not in the LZ4 frame format");
        }
    }

    /** Returns false if no frame follows. */
    private boolean openFrame() throws IOException {
        while (in.remaining() >= 2 * Integer.BYTES && (in.getInt(in.position()) & ~0xF) == SKIPPABLE_MAGIC) {
            skip(Integer.BYTES);
            skip(in.getInt());
        }
        if (in.remaining() < Integer.BYTES || in.getInt(in.position()) != MAGIC) {
            return false;
        }
        skip(Integer.BYTES);
        int descriptor = skip(2);
        flags = compressed[descriptor] & 0xFF;
        int sizeCode = compressed[descriptor + 1] & 0xFF;
        if ((flags & ~OPTIONS) != VERSION_1 || (sizeCode & ~0x30) != 0x40) {
            throw new IOException("the frame has an unknown version or block size, or needs a dictionary");
        }
        maxBlockBytes = 1 << (8 + 2 * (sizeCode >> 4));
        skip(has(CONTENT_SIZE) ? Long.BYTES : 0);
        int checksum = skip(1);
        if (compressed[checksum] != (byte) (HASH.hash(compressed, descriptor, checksum - descriptor, 0) >> 8)) {
            throw new IOException("the frame's header checksum is wrong");
        }
        bufferEnd = 0;
        isInFrame = true;
        return true;
    }

    @Override
    int nextBlock(byte[] target, int start, int maxBytes) throws IOException {
        if (!isInFrame && !openFrame()) {
            return -1;
        }
        int header = in.getInt(skip(Integer.BYTES));
        if (header == 0) {
            skip(has(CONTENT_CHECKSUM) ? Integer.BYTES : 0);
            isInFrame = false;
            return 0;
        }
        boolean isStored = header < 0;
        int blockBytes = header & Integer.MAX_VALUE;
        if (blockBytes > maxBlockBytes) {
            throw new IOException("a block of " + blockBytes + " bytes exceeds the frame's " + maxBlockBytes);
        }
        int at = skip(blockBytes);
        if (has(BLOCK_CHECKSUM) && in.getInt(skip(Integer.BYTES)) != HASH.hash(compressed, at, blockBytes, 0)) {
            throw new IOException("a block's checksum is wrong");
        }
        int boundBytes = isStored ? blockBytes : (int) Math.min(maxBlockBytes, (long) blockBytes * MAX_RATIO);
        if (!has(INDEPENDENT_BLOCKS)) {
            appendLinked(at, blockBytes, isStored, boundBytes);
        } else if (isStored) {
            setPending(compressed, at, at + blockBytes);
        } else if (boundBytes <= maxBytes) {
            return BLOCKS.decompress(compressed, at, blockBytes, target, start, boundBytes);
        } else {
            if (buffer.length < boundBytes) {
                buffer = new byte[Math.min(maxBlockBytes, 2 * boundBytes)];
            }
            setPending(buffer, 0, BLOCKS.decompress(compressed, at, blockBytes, buffer, 0, boundBytes));
        }
        return 0;
    }

    private void appendLinked(int at, int blockBytes, boolean isStored, int boundBytes) throws IOException {
        if (buffer.length - bufferEnd < boundBytes) {
            int keptBytes = Math.min(bufferEnd, HISTORY_BYTES);
            System.arraycopy(buffer, bufferEnd - keptBytes, buffer, 0, keptBytes);
            bufferEnd = keptBytes;
            // The spare room keeps a run of small blocks from moving the history each time.
            if (buffer.length < 2 * keptBytes + boundBytes) {
                buffer = Arrays.copyOf(buffer, 2 * (keptBytes + boundBytes));
            }
        }
        int blockStart = bufferEnd;
        if (isStored) {
            System.arraycopy(compressed, at, buffer, blockStart, blockBytes);
            bufferEnd += blockBytes;
        } else {
            decodeSequences(ByteBuffer.wrap(compressed, at, blockBytes), blockStart + boundBytes);
        }
        setPending(buffer, blockStart, bufferEnd);
    }

    /** Decodes the LZ4 block format: literals, each followed by a copy of earlier output, except for the last. */
    private void decodeSequences(ByteBuffer block, int outputLimit) throws IOException {
        while (true) {
            int token = block.get() & 0xFF;
            int literalBytes = length(token >> 4, block);
            checkRoom(literalBytes, outputLimit);
            block.get(buffer, bufferEnd, literalBytes);
            bufferEnd += literalBytes;
            if (!block.hasRemaining()) {
                return;
            }
            int distance = (block.get() & 0xFF) | ((block.get() & 0xFF) << 8);
            int matchBytes = length(token & 0xF, block) + MIN_MATCH_BYTES;
            checkRoom(matchBytes, outputLimit);
            if (distance == 0 || distance > bufferEnd) {
                throw new IOException("a block refers to data before the start of its frame");
            }
            // A match may overlap its own output, which then repeats with the period of the distance.
            int source = bufferEnd - distance;
            int matchEnd = bufferEnd + matchBytes;
            while (bufferEnd < matchEnd) {
                int copied = Math.min(matchEnd - bufferEnd, bufferEnd - source);
                System.arraycopy(buffer, source, buffer, bufferEnd, copied);
                bufferEnd += copied;
            }
        }
    }

    /** A block has at most 4 MiB, so the sum cannot overflow. */
    private static int length(int nibble, ByteBuffer block) {
        int length = nibble;
        for (int more = nibble == 0xF ? 0xFF : 0; more == 0xFF; length += more) {
            more = block.get() & 0xFF;
        }
        return length;
    }

    private void checkRoom(int bytes, int outputLimit) throws IOException {
        if (bytes > outputLimit - bufferEnd) {
            throw new IOException("a block decompresses to more than the frame's block size");
        }
    }

    private boolean has(int flag) {
        return (flags & flag) != 0;
    }

    /** Advances the input and returns the position of the skipped bytes. */
    private int skip(int bytes) throws IOException {
        if (bytes < 0 || bytes > in.remaining()) {
            throw new IOException("the frame is truncated");
        }
        int at = in.position();
        in.position(at + bytes);
        return at;
    }
}
