package dev.balsa.log.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A {@link FileHandle} decorator that forwards every call; subclasses override selected methods. */
public abstract class ForwardingFileHandle implements FileHandle {
    private final FileHandle file;

    protected ForwardingFileHandle(FileHandle file) {
        this.file = file;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        file.write(source, position);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        return file.read(target, position);
    }

    @Override
    public @Nullable CachedRange watch(long position, int bytes) {
        return file.watch(position, bytes);
    }

    @Override
    public void force() throws IOException {
        file.force();
    }

    @Override
    public boolean isDirect() {
        return file.isDirect();
    }

    @Override
    public void startWriteback() {
        file.startWriteback();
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
        file.truncate(size);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
