package dev.balsa.log;

import dev.balsa.log.entry.SendfileReads;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupLog;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log of one replica: a Raft log that can also be read by offset and timestamp, compacted and repaired. It changes
 * only through Raft, so retention appends control entries. The methods declared here are thread-safe, and block only
 * where they say so.
 */
public interface PartitionLog extends GroupLog {
    /** The offset of the oldest local record: the log start offset, unless older records are tiered. */
    long startOffset();

    /** The size of the segments and compacted files. */
    long sizeBytes();

    /** Index of the last entry in segments. */
    long storedIndex();

    /** Offset after the last record in segments. */
    long storedOffset();

    /**
     * Reads from segments, starting with the entry that contains {@code offset}: up to {@code maxBytes} but at least
     * one entry, including control entries. Data below the log start stays readable until deleted. The result is empty
     * at or beyond {@link #storedOffset}, and if the compacted prefix has no record from {@code offset} to its end;
     * close it to recycle its buffers. Blocks.
     *
     * @throws IOException if the range is unreadable or corrupt
     */
    StoredEntries readFromOffset(long offset, int maxBytes) throws IOException;

    /**
     * Like {@link #readFromOffset(long, int)}, but may leave large batches in their file. Then every data entry of the
     * result has a {@link dev.balsa.log.entry.StoredEntry#inFile}, and the first begins at {@code offset}.
     *
     * @param sendfile null to copy all entries
     */
    default StoredEntries readFromOffset(long offset, int maxBytes, @Nullable SendfileReads sendfile)
            throws IOException {
        return readFromOffset(offset, maxBytes);
    }

    /**
     * Base offset of the first stored batch that ends after {@code fromOffset} and has a record with at least this
     * timestamp, or -1. Blocks.
     */
    long offsetForTimestamp(long timestampMs, long fromOffset) throws IOException;

    /** The largest timestamp in the files that hold stored records from this offset on, or -1. */
    long maxTimestampMs(long fromOffset);

    /** The term of the record at an offset, or 0 if it is in no segment. */
    int termAtOffset(long offset);

    // Retention

    /**
     * Retains segments with entries from {@code index} on, regardless of the log start offset: to rebuild derived state
     * after a crash, or for a replica catching up from a snapshot. Replaces the previous value; the initial {@link
     * Long#MAX_VALUE} retains nothing. Deletion starts only after {@link #recovered}, so call this first at startup.
     */
    void retainFrom(long index);

    /**
     * Allows the deletion of the segments before a committed log start offset whose entry this replica lacks, or
     * before the committed local start offset of a tiered log. The offset only grows, and is not stored.
     * It has no effect on a compacted log, where a gap would count as corruption.
     */
    void releaseBefore(long offset);

    /**
     * Sets whether this replica serves reads (default true). Other replicas bypass the page cache or evict synced data
     * from it, so that a record is cached once per cluster rather than once per replica.
     */
    void setServesReaders(boolean enabled);

    /** Sets whether this replica leads only while no other can (default false). */
    void setYieldsLeadership(boolean enabled);

    /** Sets how long the log accepts data entries on a full disk (default {@link SpacePriority#NORMAL}). */
    void setSpacePriority(SpacePriority priority);

    /** The size at which a segment rolls, as set by the stored control entries. */
    long segmentBytes();

    /** Bytes in whole segments below the log start offset that are not yet deleted. */
    long bytesPendingDeletion();

    /** The snapshot metadata at the local log start, as sent in InstallSnapshot. */
    SnapshotMetadata snapshotMetadata();

    @Override
    default boolean isDeleted(long index) {
        return index <= snapshotMetadata().id().index();
    }

    /** The log start offset that the stored control entries have set, regardless of local files. */
    long deletedOffset();

    /** Describes all segments, oldest first, the active one last. */
    List<SegmentExtent> segmentExtents();

    /**
     * Like {@link #segmentExtents}, but the compacted prefix replaces the closed segments that it covers. Empty while
     * that prefix is missing, so that retention deletes nothing.
     */
    List<SegmentExtent> retentionExtents();

    /**
     * Reads and verifies the whole closed segment that contains this offset. Blocks.
     *
     * @throws IOException if there is none, or if it is corrupt, which starts its repair
     */
    SegmentFiles verifySegment(long offset) throws IOException;

    // Compaction

    /** The compacted prefix, which {@link #readFromOffset} and {@link #offsetForTimestamp} use below its end. */
    CompactedLog compacted();

    /** Returns an offset below which all segments end before this Raft index. */
    long segmentOffsetAt(long index);

    /**
     * Declares that the partition has been compacted. From then on, records above the log start offset that precede the
     * first segment or {@code compactedOffset} count as {@link #corruption} unless the compacted prefix covers them.
     */
    void requireCompacted(long compactedOffset);

    /** The offset up to which the compacted prefix is {@link #requireCompacted required} but missing, or 0. */
    long missingCompactedOffset();

    // Backup and restore

    /** Pins the records from this offset on. */
    LogPin pin(long offset);

    /** Whether this replica has been deleted, after which nothing more is written to its segments. */
    boolean isDropped();

    /** Returns what {@link #recovered} will return. Only before the group starts. */
    RecoveredLog peekRecovered();

    /**
     * Includes in {@link #recovered} the committed entries that were written before the start of the group.
     *
     * @return false, with no effect, until they are all durable and in segments
     */
    boolean refreshRecovered();

    // Repair

    /**
     * Lets the group start again after it has stopped: {@link #recovered} then returns the durable term, vote and
     * entries, as after a restart of the broker. Also schedules a scrub of the log's files. Blocks.
     *
     * @return false, with no effect, until the group's last writes have been applied
     */
    boolean reopen() throws IOException;

    /**
     * Corrupt ranges found by recovery, reads or scrubbing. They are never served. While any exists, the replica may
     * vote but should not lead.
     */
    List<CorruptRange> corruption();

    /**
     * Overwrites corrupt entries with copies from a peer. Blocks, so never call it on an event loop.
     *
     * @param entries a prefix of a corrupt range, or all of it
     * @return the remaining corrupt ranges
     * @throws IllegalArgumentException if the entries match no corrupt range
     * @throws IOException if they could not be written
     */
    List<CorruptRange> repair(List<Entry> entries) throws IOException;
}
