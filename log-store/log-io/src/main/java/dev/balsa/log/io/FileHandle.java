package dev.balsa.log.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An open file, safe for concurrent positional reads. Never interrupt a thread that is using it: an interrupt closes
 * the channel for all threads.
 */
public interface FileHandle extends AutoCloseable {
    /** Writes all of {@code source} at {@code position}; the file grows if needed. */
    void write(ByteBuffer source, long position) throws IOException;

    /** Reads until {@code target} is full or the file ends; returns the number of bytes read, 0 at the end. */
    int read(ByteBuffer target, long position) throws IOException;

    /**
     * Begins to watch a range that is about to be {@link #read}, so that it can then be sent from the page cache.
     *
     * @return null if the platform cannot tell what is cached, or an earlier read found the start of the range on disk,
     *     so that other reads may evict it soon
     */
    default @Nullable CachedRange watch(long position, int bytes) {
        return null;
    }

    /** Makes the content durable (fdatasync). An error is final: never retry, the pages may be marked clean already. */
    void force() throws IOException;

    /** Whether writes bypass the page cache. It turns false if the file system rejects such a write. */
    default boolean isDirect() {
        return false;
    }

    /** Hints that the OS should start writing dirty pages, to shorten a later {@link #force}. */
    default void startWriteback() {}

    /** Hints that the file's clean pages will not be read soon and may be evicted. */
    default void dropPageCache() throws IOException {}

    long size() throws IOException;

    void truncate(long size) throws IOException;

    @Override
    void close() throws IOException;
}
