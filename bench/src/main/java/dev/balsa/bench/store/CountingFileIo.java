package dev.balsa.bench.store;

import dev.balsa.log.io.FileHandle;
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

    CountingFileIo() {
        super(new NioFileIo());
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
