package dev.balsa.bench.store;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/** Real file I/O that counts written bytes and fsyncs. */
final class CountingFileIo extends ForwardingFileIo {
    final AtomicLong bytes = new AtomicLong();
    final AtomicLong syncs = new AtomicLong();

    private final FileIo disk;

    CountingFileIo() {
        this(new NioFileIo());
    }

    private CountingFileIo(FileIo disk) {
        super(disk);
        this.disk = disk;
    }

    @Override
    public FileHandle openDirect(Path path) throws IOException {
        return wrap(path, disk.openDirect(path));
    }

    @Override
    protected FileHandle wrap(Path path, FileHandle file) {
        return new ForwardingFileHandle(file) {
            @Override
            public void write(ByteBuffer source, long position) throws IOException {
                bytes.addAndGet(source.remaining());
                super.write(source, position);
            }

            @Override
            public void force() throws IOException {
                syncs.incrementAndGet();
                super.force();
            }
        };
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        syncs.incrementAndGet();
        super.syncDirectory(directory);
    }
}
