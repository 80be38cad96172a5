package dev.balsa.broker.replication.store;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A stream whose content is produced piece by piece, as it is read. Not thread-safe. */
public abstract class PieceStream extends InputStream {
    private ByteBuffer piece = ByteBuffer.allocate(0);
    private boolean isAtEnd;

    /** Returns the next piece, which may be empty, or null at the end. Not called again after that. */
    protected abstract byte @Nullable [] nextPiece() throws IOException;

    @Override
    public final int read() throws IOException {
        return fill() ? Byte.toUnsignedInt(piece.get()) : -1;
    }

    @Override
    public final int read(byte[] target, int offset, int length) throws IOException {
        if (length > 0 && !fill()) {
            return -1;
        }
        int count = Math.min(length, piece.remaining());
        piece.get(target, offset, count);
        return count;
    }

    private boolean fill() throws IOException {
        while (!piece.hasRemaining() && !isAtEnd) {
            byte[] next = nextPiece();
            if (next == null) {
                isAtEnd = true;
            } else {
                piece = ByteBuffer.wrap(next);
            }
        }
        return !isAtEnd;
    }
}
