package dev.balsa.common.compression;

import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.InvalidBatchException.Problem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.xerial.snappy.Snappy;

/**
 * Decodes the snappy-java block stream, or one raw block if the header is absent. The library's own stream is unsafe
 * here because it allocates a block's declared size without validating it.
 */
final class SnappyStream {
    private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};

    /** Magic, then version and oldest compatible version, 4 bytes each. */
    private static final int HEADER_BYTES = MAGIC.length + 8;

    /** A 3-byte copy element yields at most 64 bytes, so no valid block exceeds this ratio. */
    private static final int MAX_BLOCK_RATIO = 32;

    private final byte[] compressed;
    private final int limitBytes;
    private byte[] uncompressed = new byte[0];
    private int sizeBytes;

    private SnappyStream(byte[] compressed, int limitBytes) {
        this.compressed = compressed;
        this.limitBytes = limitBytes;
    }

    static ByteBuffer decompress(byte[] compressed, int limitBytes) throws InvalidBatchException, IOException {
        SnappyStream stream = new SnappyStream(compressed, limitBytes);
        if (compressed.length < HEADER_BYTES || !Arrays.equals(compressed, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            stream.decompressBlock(0, compressed.length);
        } else {
            stream.decompressBlocks();
        }
        return ByteBuffer.wrap(stream.uncompressed, 0, stream.sizeBytes);
    }

    private void decompressBlocks() throws InvalidBatchException, IOException {
        ByteBuffer in = ByteBuffer.wrap(compressed, HEADER_BYTES, compressed.length - HEADER_BYTES);
        while (in.hasRemaining()) {
            int blockBytes = in.remaining() < Integer.BYTES ? -1 : in.getInt();
            if (blockBytes < 0 || blockBytes > in.remaining()) {
                throw new InvalidBatchException(
                        Problem.COMPRESSION,
                        "a snappy block claims " + blockBytes + " of " + in.remaining() + " bytes");
            }
            decompressBlock(in.position(), blockBytes);
            in.position(in.position() + blockBytes);
        }
    }

    private void decompressBlock(int start, int blockBytes) throws InvalidBatchException, IOException {
        int claimedBytes = Snappy.uncompressedLength(compressed, start, blockBytes);
        if (claimedBytes < 0 || claimedBytes > (long) blockBytes * MAX_BLOCK_RATIO) {
            throw new InvalidBatchException(
                    Problem.COMPRESSION,
                    "a snappy block of " + blockBytes + " bytes declares an uncompressed size of " + claimedBytes);
        }
        if (claimedBytes > limitBytes - sizeBytes) {
            throw Decompressor.tooLarge(CompressionType.SNAPPY, limitBytes);
        }
        int neededBytes = sizeBytes + claimedBytes;
        if (neededBytes > uncompressed.length) {
            uncompressed = Arrays.copyOf(uncompressed, (int)
                    Math.min(limitBytes, Math.max(neededBytes, uncompressed.length * 2L)));
        }
        int written = Snappy.uncompress(compressed, start, blockBytes, uncompressed, sizeBytes);
        if (written != claimedBytes) {
            throw new InvalidBatchException(
                    Problem.COMPRESSION, "a snappy block of " + claimedBytes + " bytes decompressed to " + written);
        }
        sizeBytes = neededBytes;
    }
}
