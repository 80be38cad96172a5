package dev.balsa.log.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A {@link FileHandle} backed by a {@link FileChannel}. */
final class NioFileHandle implements FileHandle {
    /** The JDK copies a heap buffer to a direct one of the same size, which each thread then keeps. */
    private static final int MAX_HEAP_TRANSFER_BYTES = 1 << 20;

    private final FileChannel channel;
    private final Path path;
    private final PageCache cache;
    private final ColdWindows windows;

    NioFileHandle(FileChannel channel, Path path, PageCache cache, ColdWindows windows) {
        this.channel = channel;
        this.path = path;
        this.cache = cache;
        this.windows = windows;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        long at = position;
        while (source.hasRemaining()) {
            int count = channel.write(part(source), at);
            source.position(source.position() + count);
            at += count;
        }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        windows.beforeRead(path, this, position, target.remaining());
        int total = 0;
        while (target.hasRemaining()) {
            int count = channel.read(part(target), position + total);
            if (count < 0) {
                break;
            }
            target.position(target.position() + count);
            total += count;
        }
        return total;
    }

    @Override
    public @Nullable CachedRange watch(long position, int bytes) {
        return windows.isCold(path, position) ? null : cache.watch(path, channel, position, bytes);
    }

    @Override
    public void force() throws IOException {
        // fdatasync: the size is metadata that is needed to read the data back, so it is included.
        try {
            channel.force(false);
        } catch (IOException e) {
            throw new SyncFailedException("a file cannot be synced", e);
        }
    }

    @Override
    public void startWriteback() {
        cache.startWriteback(path);
    }

    @Override
    public void dropPageCache() throws IOException {
        cache.drop(path, channel.size());
    }

    @Override
    public long size() throws IOException {
        return channel.size();
    }

    @Override
    public void truncate(long size) throws IOException {
        channel.truncate(size);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    private static ByteBuffer part(ByteBuffer buffer) {
        return buffer.isDirect()
                ? buffer.slice()
                : buffer.slice(buffer.position(), Math.min(buffer.remaining(), MAX_HEAP_TRANSFER_BYTES));
    }
}
