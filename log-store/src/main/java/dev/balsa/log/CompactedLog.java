package dev.balsa.log;

import dev.balsa.log.entry.StoredEntry;
import java.io.IOException;
import java.util.List;

/**
 * The compacted prefix of one replica. Any thread may read. One writer at a time creates files and commits them; a
 * commit is atomic and durable, so a crash leaves the previous version or the next.
 */
public interface CompactedLog {
    /** Sets a callback for commits and for files that become corrupt or sound. It must not block. */
    void setListener(Runnable onChange);

    CompactedPrefix prefix();

    /** Reads below this offset use the prefix instead of segments. Never decreases. */
    long endOffset();

    /** The durable part of an unfinished transfer from peers, or {@link CompactedPrefix#NONE}. */
    CompactedPrefix incoming();

    /**
     * Returns batches of one file, from the first that ends after {@code offset}: at least one, up to {@code maxBytes}.
     * The result is empty if the prefix has no such batch. Blocks.
     */
    List<StoredEntry> read(long offset, int maxBytes) throws IOException;

    /** Like {@link #read(long, int)}, but fails if a commit has deleted the file of this version. */
    List<StoredEntry> read(CompactedPrefix version, long offset, int maxBytes) throws IOException;

    /** Whether a corrupt file ends after this offset. */
    boolean isCorruptFrom(long offset);

    boolean isCorrupt(CompactedFile file);

    /**
     * Creates a file for batches from {@code baseOffset} on.
     *
     * @param minFreeBytes writes fail as on a full disk rather than leave less free space
     */
    Writer newFile(long baseOffset, long minFreeBytes) throws IOException;

    /**
     * Replaces both prefixes and deletes all files that neither lists, including unfinished ones.
     *
     * @throws IOException if either version may be the durable one; reads continue on the previous
     */
    void commit(CompactedPrefix current, CompactedPrefix incoming) throws IOException;

    /**
     * Frees the space of files that were never committed, or whose deletion a crash interrupted. No writer may be open.
     */
    void deleteUnlistedFiles() throws IOException;

    /**
     * Writes one compacted file, which has no effect until a commit lists it. Not thread-safe, and unusable after a
     * failure.
     */
    interface Writer extends AutoCloseable {
        /** @param tombstoneOffset of the batch's first tombstone, or {@link CompactedFile#NO_TOMBSTONE} */
        void append(StoredEntry entry, long tombstoneOffset) throws IOException;

        long dataBytes();

        long firstAppendTimeMs();

        /** Writes the index, makes the content durable and closes the file. */
        CompactedFile finish() throws IOException;

        /** Deletes the file unless it was finished. */
        @Override
        void close() throws IOException;
    }
}
