package dev.balsa.system.durability;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.nio.file.Path;

/** Real file I/O whose fsync is a no-op. A negative control, showing that a durability test can detect data loss. */
public final class NoSyncFileIo extends ForwardingFileIo {
    public NoSyncFileIo() {
        super(new NioFileIo());
    }

    @Override
    protected FileHandle wrap(Path path, FileHandle file) {
        return new ForwardingFileHandle(file) {
            @Override
            public void force() {}
        };
    }

    /** Direct writes would reach the disk without an fsync. */
    @Override
    public FileHandle openDirect(Path path) throws IOException {
        return open(path);
    }

    @Override
    public void syncDirectory(Path directory) {}
}
