package dev.balsa.system.durability;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/**
 * File I/O whose writes and fsyncs can be paused. Copying a disk takes time, and a copy that contains a later write but
 * lacks an earlier one is not a valid crash image.
 */
public final class PausableFileIo extends ForwardingFileIo {
    /** An action that runs while writes are paused. */
    @FunctionalInterface
    public interface Pause<T> {
        T run() throws IOException, InterruptedException;
    }

    private interface Change<T extends @Nullable Object> {
        T run() throws IOException;
    }

    private interface Step {
        void run() throws IOException;
    }

    private final ReadWriteLock gate = new ReentrantReadWriteLock(true);

    public PausableFileIo(FileIo disk) {
        super(disk);
    }

    public <T> T whilePaused(Pause<T> pause) throws IOException, InterruptedException {
        Lock exclusive = gate.writeLock();
        exclusive.lock();
        try {
            return pause.run();
        } finally {
            exclusive.unlock();
        }
    }

    private <T extends @Nullable Object> T change(Change<T> change) throws IOException {
        Lock shared = gate.readLock();
        shared.lock();
        try {
            return change.run();
        } finally {
            shared.unlock();
        }
    }

    private void step(Step step) throws IOException {
        change(() -> {
            step.run();
            return null;
        });
    }

    @Override
    protected FileHandle wrap(Path path, FileHandle file) {
        return new ForwardingFileHandle(file) {
            @Override
            public void write(ByteBuffer source, long position) throws IOException {
                step(() -> super.write(source, position));
            }

            @Override
            public void force() throws IOException {
                step(super::force);
            }

            @Override
            public void truncate(long size) throws IOException {
                step(() -> super.truncate(size));
            }
        };
    }

    /** Uses direct I/O only for segments, since the journal's direct writes would reach the image without an fsync. */
    @Override
    public FileHandle openDirect(Path path) throws IOException {
        return path.toString().endsWith(".log") ? super.openDirect(path) : open(path);
    }

    @Override
    public FileHandle create(Path path) throws IOException {
        return change(() -> super.create(path));
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        step(() -> super.createDirectories(directory));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        step(() -> super.rename(from, to));
    }

    @Override
    public void delete(Path path) throws IOException {
        step(() -> super.delete(path));
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        step(() -> super.syncDirectory(directory));
    }
}
