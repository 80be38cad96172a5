package dev.balsa.log.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A file that was opened for direct I/O. Some file systems accept that and then reject the writes, which then go
 * through the page cache. One thread at a time may write.
 */
final class DirectFileHandle extends ForwardingFileHandle {
    /** Opens the same file for buffered I/O. */
    @FunctionalInterface
    interface Fallback {
        FileHandle open() throws IOException;
    }

    private final Fallback fallback;
    private final Runnable onEviction;
    private volatile @Nullable FileHandle buffered;

    /** @param onEviction runs before and after each direct write, which evicts the cached pages around it */
    DirectFileHandle(FileHandle direct, Fallback fallback, Runnable onEviction) {
        super(direct);
        this.fallback = fallback;
        this.onEviction = onEviction;
    }

    @Override
    public boolean isDirect() {
        return buffered == null;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        FileHandle file = buffered;
        if (file == null) {
            int start = source.position();
            try {
                onEviction.run();
                super.write(source, position);
                onEviction.run();
                return;
            } catch (IOException failed) {
                // Any other error may have corrupted the blocks, and must reach the caller.
                if (!Errno.EINVAL.isNamedIn(failed.getMessage())) {
                    throw failed;
                }
            }
            source.position(start);
            // An fsync covers the whole file, so the first descriptor still serves for that.
            file = fallback.open();
            buffered = file;
        }
        file.write(source, position);
    }

    @Override
    public void close() throws IOException {
        try (FileHandle _ = buffered) {
            super.close();
        }
    }
}
