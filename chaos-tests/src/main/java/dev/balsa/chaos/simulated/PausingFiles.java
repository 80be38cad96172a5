package dev.balsa.chaos.simulated;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A disk on which a worker can pause before each operation, and after each one that changes something. */
final class PausingFiles implements FileIo {
    private final FileIo disk;
    private final SimulatedThreads threads;

    PausingFiles(FileIo disk, SimulatedThreads threads) {
        this.disk = disk;
        this.threads = threads;
    }

    @Override
    public FileHandle create(Path path) throws IOException {
        threads.atFileOperation("create", path);
        return new Handle(path, disk.create(path));
    }

    @Override
    public FileHandle open(Path path) throws IOException {
        threads.atFileOperation("open", path);
        return new Handle(path, disk.open(path));
    }

    @Override
    public FileHandle openDirect(Path path) throws IOException {
        threads.atFileOperation("open", path);
        return new Handle(path, disk.openDirect(path));
    }

    @Override
    public boolean exists(Path path) throws IOException {
        threads.atFileOperation("exists", path);
        return disk.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return disk.isDirectory(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        threads.atFileOperation("list", directory);
        return disk.list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        threads.atFileOperation("mkdir", directory);
        disk.createDirectories(directory);
        threads.atFileOperation("after mkdir", directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        threads.atFileOperation("rename", to);
        disk.rename(from, to);
        threads.atFileOperation("after rename", to);
    }

    @Override
    public void delete(Path path) throws IOException {
        threads.atFileOperation("delete", path);
        disk.delete(path);
        threads.atFileOperation("after delete", path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        threads.atFileOperation("sync", directory);
        disk.syncDirectory(directory);
        threads.atFileOperation("after sync", directory);
    }

    @Override
    public long maxOpenFiles() throws IOException {
        return disk.maxOpenFiles();
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        return disk.usableBytes(directory);
    }

    @Override
    public long totalBytes(Path directory) throws IOException {
        return disk.totalBytes(directory);
    }

    @Override
    public @Nullable Closeable tryLock(Path path) throws IOException {
        return disk.tryLock(path);
    }

    private final class Handle implements FileHandle {
        private final Path path;
        private final FileHandle file;

        Handle(Path path, FileHandle file) {
            this.path = path;
            this.file = file;
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            threads.atFileOperation("write", path);
            file.write(source, position);
            threads.atFileOperation("after write", path);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            threads.atFileOperation("read", path);
            return file.read(target, position);
        }

        @Override
        public void force() throws IOException {
            threads.atFileOperation("force", path);
            file.force();
            threads.atFileOperation("after force", path);
        }

        @Override
        public boolean isDirect() {
            return file.isDirect();
        }

        @Override
        public void dropPageCache() throws IOException {
            file.dropPageCache();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void truncate(long size) throws IOException {
            threads.atFileOperation("truncate", path);
            file.truncate(size);
            threads.atFileOperation("after truncate", path);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
