package dev.balsa.log;

import dev.balsa.log.entry.EntryHeader;
import java.io.IOException;

/**
 * Keeps a log's segments from an offset on, and one version of its compacted prefix, from being deleted. It does not
 * outlast the process, the replica or an installed snapshot. Thread-safe.
 */
public interface LogPin extends AutoCloseable {
    /** The version for {@link CompactedLog#read(CompactedPrefix, long, int)}. */
    CompactedPrefix prefix();

    /** Reads the header of the stored batch with this offset from the segments, even if it is compacted. Blocks. */
    EntryHeader headerAtOffset(long offset) throws IOException;

    /** Reads the header of a stored entry. Blocks. */
    EntryHeader headerAtIndex(long index) throws IOException;

    /** Idempotent and non-blocking. Reads continue to succeed for as long as their files exist. */
    @Override
    void close();
}
