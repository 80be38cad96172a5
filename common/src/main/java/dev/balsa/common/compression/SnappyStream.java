package dev.balsa.common.compression;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.xerial.snappy.Snappy;

/**
 * Decodes snappy-java block streams, or one raw block if the header is absent. It enforces Balsa's size limits, so do
 * not replace it with the library's own stream.
 */
final class SnappyStream extends BlockStream {
    /** A single block exceeds the limit of the whole payload. */
    static final class BlockTooLargeException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};

    /** Magic, then version and oldest compatible version, 4 bytes each. */
    private static final int HEADER_BYTES = MAGIC.length + 8;

    /** A 3-byte copy element yields at most 64 bytes, so no valid block exceeds this ratio. */
    private static final int MAX_BLOCK_RATIO = 22;

    static {
        // Loads the native library when the first stream is opened, not in the middle of a read.
        var unused = Snappy.maxCompressedLength(0);
    }

    private final byte[] compressed;
    private final ByteBuffer in;
    private final int limitBytes;
    private final boolean isRaw;
    private byte[] block = new byte[0];

    SnappyStream(byte[] compressed, int limitBytes) {
        this.limitBytes = limitBytes;
        this.compressed = compressed;
        this.in = ByteBuffer.wrap(compressed);
        this.isRaw = !isAtHeader();
    }

    private boolean isAtHeader() {
        int at = in.position();
        return in.remaining() >= HEADER_BYTES
                && Arrays.equals(compressed, at, at + MAGIC.length, MAGIC, 0, MAGIC.length);
    }

    @Override
    int nextBlock(byte[] target, int start, int maxBytes) throws IOException {
        if (isRaw) {
            return in.hasRemaining() ? decompress(in.remaining(), target, start, maxBytes) : -1;
        }
        // Like snappy-java, read concatenated streams, and end at an incomplete block length.
        while (isAtHeader()) {
            in.position(in.position() + HEADER_BYTES);
        }
        if (in.remaining() < Integer.BYTES) {
            return -1;
        }
        int blockBytes = in.getInt();
        if (blockBytes <= 0 || blockBytes > in.remaining()) {
            throw new IOException("a block claims " + blockBytes + " of " + in.remaining() + " bytes");
        }
        return decompress(blockBytes, target, start, maxBytes);
    }

    private int decompress(int blockBytes, byte[] target, int start, int maxBytes) throws IOException {
        int at = in.position();
        in.position(at + blockBytes);
        int claimedBytes = Snappy.uncompressedLength(compressed, at, blockBytes);
        checkDeclaredSize(blockBytes, claimedBytes, limitBytes);
        if (claimedBytes <= maxBytes) {
            return Snappy.uncompress(compressed, at, blockBytes, target, start);
        }
        if (block.length < claimedBytes) {
            block = new byte[claimedBytes];
        }
        setPending(block, 0, Snappy.uncompress(compressed, at, blockBytes, block, 0));
        return 0;
    }

    /** Applies Balsa's limits, whichever version of the library an application uses. */
    static void checkDeclaredSize(int blockBytes, int claimedBytes, int limitBytes) throws IOException {
        if (claimedBytes < 0 || claimedBytes > (long) blockBytes * MAX_BLOCK_RATIO) {
            throw new IOException(
                    "a block of " + blockBytes + " bytes declares an uncompressed size of " + claimedBytes);
        }
        if (claimedBytes > limitBytes) {
            throw new BlockTooLargeException();
        }
    }
}
