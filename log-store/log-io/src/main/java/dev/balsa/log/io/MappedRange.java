package dev.balsa.log.io;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * A read-only memory mapping of a part of a file, with a descriptor of its own. Until it is closed, the file stays
 * readable even if it is deleted, and requests to evict the populated pages from the page cache have no effect. The
 * kernel may still reclaim them when memory is short.
 *
 * <p>The caller must keep {@link #close} apart from all other use: access to the bytes afterwards crashes the process.
 */
public interface MappedRange extends AutoCloseable {
    /**
     * Loads the first bytes of the range, unless that has been done. Blocks, so that reading them does not.
     *
     * @param bytes at most the size of the range
     * @return false if the disk fails or the file has become shorter
     */
    boolean populate(int bytes);

    /** The populated bytes, from the start of the range. */
    ByteBuffer bytes();

    /** Whether all populated bytes are still in the page cache. Never waits for the disk. */
    boolean isResident();

    /** The mapped file, for positional reads and transfers. Only {@link #close} may close it. */
    FileChannel channel();

    /** Blocks if the file has been deleted, since the file system then frees its space. */
    @Override
    void close();
}
