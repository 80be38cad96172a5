package dev.balsa.common.compression;

import java.io.IOException;
import java.io.InputStream;

/** Decompresses a sequence of blocks, straight into the reader's array where a block fits. */
abstract class BlockStream extends InputStream {
    private byte[] pending = new byte[0];
    private int pendingStart;
    private int pendingEnd;

    /**
     * Decompresses the next block, either into {@code target} or into an array that it passes to {@link #setPending}.
     *
     * @return the number of bytes written to {@code target}, or -1 if no block is left
     */
    abstract int nextBlock(byte[] target, int start, int maxBytes) throws IOException;

    final void setPending(byte[] bytes, int start, int end) {
        pending = bytes;
        pendingStart = start;
        pendingEnd = end;
    }

    @Override
    public final int read(byte[] target, int start, int maxBytes) throws IOException {
        while (pendingStart == pendingEnd) {
            int written = nextBlock(target, start, maxBytes);
            if (written != 0) {
                return written;
            }
        }
        int copied = Math.min(maxBytes, pendingEnd - pendingStart);
        System.arraycopy(pending, pendingStart, target, start, copied);
        pendingStart += copied;
        return copied;
    }

    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }
}
