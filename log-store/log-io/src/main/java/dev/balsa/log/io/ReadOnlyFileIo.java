package dev.balsa.log.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Read-only access to the real file system; every mutating call throws. */
public final class ReadOnlyFileIo implements FileIo {
    private final NioFileIo delegate = new NioFileIo();
    private final PageCache cache = new PageCache();
    private final ColdWindows windows = new ColdWindows(cache);

    private static final class Handle implements FileHandle {
        private final FileHandle file;

        Handle(FileHandle file) {
            this.file = file;
        }

        @Override
        public void write(ByteBuffer source, long position) {
            throw readOnlyError();
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public void force() {
            throw readOnlyError();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void truncate(long size) {
            throw readOnlyError();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    private static UnsupportedOperationException readOnlyError() {
        return new UnsupportedOperationException("the file system is opened read-only");
    }

    @Override
    public FileHandle open(Path path) throws IOException {
        return new Handle(new NioFileHandle(FileChannel.open(path, StandardOpenOption.READ), path, cache, windows));
    }

    @Override
    public boolean isDirectory(Path path) {
        return delegate.isDirectory(path);
    }

    @Override
    public boolean exists(Path path) {
        return delegate.exists(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return delegate.list(directory);
    }

    @Override
    public long maxOpenFiles() throws IOException {
        return delegate.maxOpenFiles();
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        return delegate.usableBytes(directory);
    }

    @Override
    public long totalBytes(Path directory) throws IOException {
        return delegate.totalBytes(directory);
    }

    @Override
    public FileHandle create(Path path) {
        throw readOnlyError();
    }

    @Override
    public void createDirectories(Path directory) {
        throw readOnlyError();
    }

    @Override
    public void rename(Path from, Path to) {
        throw readOnlyError();
    }

    @Override
    public void delete(Path path) {
        throw readOnlyError();
    }

    @Override
    public void syncDirectory(Path directory) {
        throw readOnlyError();
    }

    @Override
    public Closeable tryLock(Path path) {
        throw readOnlyError();
    }
}
