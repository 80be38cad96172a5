package dev.balsa.log.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@link FileIo} decorator; subclasses override selected methods. */
public abstract class ForwardingFileIo implements FileIo {
    private final FileIo disk;

    protected ForwardingFileIo(FileIo disk) {
        this.disk = disk;
    }

    /** Decorates a newly created or opened file. */
    protected abstract FileHandle wrap(Path path, FileHandle file);

    @Override
    public FileHandle create(Path path) throws IOException {
        return wrap(path, disk.create(path));
    }

    @Override
    public FileHandle open(Path path) throws IOException {
        return wrap(path, disk.open(path));
    }

    @Override
    public FileHandle openForReading(Path path) throws IOException {
        return wrap(path, disk.openForReading(path));
    }

    @Override
    public FileHandle openDirect(Path path) throws IOException {
        return wrap(path, disk.openDirect(path));
    }

    @Override
    public boolean isDirectory(Path path) {
        return disk.isDirectory(path);
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return disk.exists(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return disk.list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        disk.createDirectories(directory);
    }

    @Override
    public void createPrivateDirectory(Path directory) throws IOException {
        disk.createPrivateDirectory(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        disk.rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        disk.delete(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        disk.syncDirectory(directory);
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

    @Override
    public void manageColdReads() {
        disk.manageColdReads();
    }
}
