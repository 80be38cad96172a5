package dev.balsa.log.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log store's only access to the file system. Guarantees no more than POSIX: a write is durable after {@link
 * FileHandle#force}, and a create, rename or delete after {@link #syncDirectory}.
 */
public interface FileIo {
    /** The direct I/O alignment and page cache page size. */
    int BLOCK_BYTES = 4096;

    /** Creates a file that must not exist yet, open for reading and writing. */
    FileHandle create(Path path) throws IOException;

    /** Opens an existing file for reading and writing. */
    FileHandle open(Path path) throws IOException;

    /** Opens an existing file that is only read, and that may be read-only. */
    default FileHandle openForReading(Path path) throws IOException {
        return open(path);
    }

    /**
     * Opens an existing file for direct I/O writes where supported, keeping rarely read data out of the page cache.
     * Positions, lengths and buffer addresses must be multiples of {@link #BLOCK_BYTES}. Other handles of the file see
     * the written bytes, provided that they do not write at the same time.
     *
     * @see FileHandle#isDirect
     */
    default FileHandle openDirect(Path path) throws IOException {
        return open(path);
    }

    /** Allocates a direct I/O buffer aligned to {@code unit}, a power of two and at least {@link #BLOCK_BYTES}. */
    static ByteBuffer aligned(int bytes, int unit) {
        ByteBuffer memory = ByteBuffer.allocateDirect(bytes + unit);
        return memory.slice(unit - memory.alignmentOffset(0, unit), bytes);
    }

    boolean exists(Path path) throws IOException;

    /** Follows symbolic links; false also if the path cannot be examined. */
    boolean isDirectory(Path path);

    /** Names in a directory, sorted; empty if it does not exist. */
    List<String> list(Path directory) throws IOException;

    void createDirectories(Path directory) throws IOException;

    /** Creates a directory for this user only, unless it exists. Its parent must exist. */
    default void createPrivateDirectory(Path directory) throws IOException {
        createDirectories(directory);
    }

    /** Atomically replaces {@code to}. */
    void rename(Path from, Path to) throws IOException;

    /** Deletes a file or an empty directory; no error if it does not exist. */
    void delete(Path path) throws IOException;

    void syncDirectory(Path directory) throws IOException;

    /** The process's file descriptor limit. */
    long maxOpenFiles() throws IOException;

    /** Bytes that this user can still write to the file system of an existing directory. */
    long usableBytes(Path directory) throws IOException;

    /** The size of the file system of an existing directory. */
    long totalBytes(Path directory) throws IOException;

    /**
     * Locks a file exclusively, creating it if needed. The lock is released when the handle is closed or the process
     * dies.
     *
     * @return null if this or another process holds the lock
     */
    @Nullable
    Closeable tryLock(Path path) throws IOException;

    /**
     * From now on, reads ahead of readers of uncached data and bounds their part of the page cache. Call it after
     * recovery, which has no other readers to protect and should not wait for the native linker.
     */
    default void manageColdReads() {}
}
