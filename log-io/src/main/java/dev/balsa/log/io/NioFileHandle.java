package dev.balsa.log.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** A {@link FileHandle} backed by a {@link FileChannel}. */
final class NioFileHandle implements FileHandle {
    private final FileChannel channel;
    private final Path path;
    private final PageCache cache;

    NioFileHandle(FileChannel channel, Path path, PageCache cache) {
        this.channel = channel;
        this.path = path;
        this.cache = cache;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        long at = position;
        while (source.hasRemaining()) {
            at += channel.write(source, at);
        }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        int total = 0;
        while (target.hasRemaining()) {
            int count = channel.read(target, position + total);
            if (count < 0) {
                break;
            }
            total += count;
        }
        return total;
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
}
