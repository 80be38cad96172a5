package dev.balsa.log.crash;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ForwardingFileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Enforces the alignment rules of direct I/O. Like any write, a direct one is durable only after an fsync. */
final class AlignedFileHandle extends ForwardingFileHandle {
    AlignedFileHandle(FileHandle file) {
        super(file);
    }

    @Override
    public boolean isDirect() {
        return true;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        if (position % FileIo.BLOCK_BYTES != 0
                || source.remaining() % FileIo.BLOCK_BYTES != 0
                || source.alignmentOffset(source.position(), FileIo.BLOCK_BYTES) != 0) {
            throw new IOException(source + " at position " + position + " is not block-aligned");
        }
        super.write(source, position);
    }
}
