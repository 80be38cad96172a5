package dev.balsa.log.io;

import java.nio.channels.FileChannel;

/**
 * A part of a file that is read into the page cache, to be sent from there. It is valid while its {@link FileHandle} is
 * open. Thread-safe.
 */
public interface CachedRange {
    /** Whether this process may have evicted a part of the range since it was created. Makes no system call. */
    boolean wasEvicted();

    /** Asks the kernel whether the first bytes of the range are in the page cache, without loading them. */
    boolean isResident(int bytes);

    /** The file, for positional reads and transfers. The caller must not close it. */
    FileChannel channel();
}
