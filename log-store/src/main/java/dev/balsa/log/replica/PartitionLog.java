package dev.balsa.log.replica;

import dev.balsa.log.compaction.CompactedLog;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.raft.runtime.GroupLog;
import java.io.IOException;

/** A Raft log that can also be read by offset and timestamp. */
public interface PartitionLog extends GroupLog {
    /** The log start offset. Thread-safe. */
    long startOffset();

    /** Index of the last entry in segments. Thread-safe. */
    long storedIndex();

    /** Offset after the last record in segments. Thread-safe. */
    long storedOffset();

    /**
     * Reads from segments, starting with the entry that contains {@code offset}: up to {@code maxBytes} but at least
     * one entry, including control entries. Data below the log start stays readable until deleted. The result is empty
     * at or beyond {@link #storedOffset}, and if the compacted prefix has no record from {@code offset} to its end;
     * close it to recycle its buffers. Blocks; thread-safe.
     *
     * @throws IOException if the range is unreadable or corrupt
     */
    StoredEntries readFromOffset(long offset, int maxBytes) throws IOException;

    /**
     * Base offset of the first stored batch that ends after {@code fromOffset} and has a record with at least this
     * timestamp, or -1. Blocks; thread-safe.
     */
    long offsetForTimestamp(long timestampMs, long fromOffset) throws IOException;

    /**
     * The compacted prefix, which {@link #readFromOffset} and {@link #offsetForTimestamp} use below its end.
     * Thread-safe.
     */
    CompactedLog compacted();

    LogMaintenance maintenance();
}
