package dev.balsa.log.replica;

import dev.balsa.log.retention.RetentionPlan;
import dev.balsa.log.retention.RetentionPolicy;
import dev.balsa.log.segment.CorruptRange;
import dev.balsa.log.segment.SegmentExtent;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import java.io.IOException;
import java.util.List;

/** Retention and repair of a group's segments. Thread-safe. */
public interface LogMaintenance {
    /**
     * Computes the retention actions that are due. Does no I/O.
     *
     * @param nowMs the time by which records expire, in milliseconds since the Unix epoch
     * @param plausibleUntilMs later append times come from a wrong clock
     */
    RetentionPlan retention(RetentionPolicy policy, long nowMs, long plausibleUntilMs);

    /**
     * Retains segments with entries from {@code index} on, regardless of the log start offset: to rebuild derived state
     * after a crash, or for a replica catching up from a snapshot. Replaces the previous value; the initial {@link
     * Long#MAX_VALUE} retains nothing. Deletion starts only after {@link PartitionLog#recovered}, so call this first at
     * startup.
     */
    void retainFrom(long index);

    /**
     * Sets whether this replica serves reads (default true). Other replicas evict synced data from the page cache, so
     * that a record is cached once per cluster rather than once per replica.
     */
    void setServesReaders(boolean enabled);

    /** The size at which a segment rolls, as set by the stored control entries. */
    long segmentBytes();

    /** Bytes in all segments. */
    long sizeBytes();

    /** Bytes in whole segments below the log start offset that are not yet deleted. */
    long bytesPendingDeletion();

    /**
     * Corrupt ranges found by recovery, reads or scrubbing. They are never served. While any exists, the replica may
     * vote but should not lead.
     */
    List<CorruptRange> corruption();

    /** Schedules a priority scrub of this log after a failed read. */
    void requestScrub();

    /**
     * Overwrites corrupt entries with copies from a peer. Blocks, so never call it on an event loop.
     *
     * @param entries a prefix of a corrupt range, or all of it
     * @return the remaining corrupt ranges
     * @throws IllegalArgumentException if the entries match no corrupt range
     * @throws IOException if they could not be written
     */
    List<CorruptRange> repair(List<Entry> entries) throws IOException;

    /** The snapshot metadata at the local log start, as sent in InstallSnapshot. */
    SnapshotMetadata snapshotMetadata();

    /**
     * The log start offset that the stored control entries have set. Unlike {@link PartitionLog#startOffset},
     * independent of local files.
     */
    long deletedOffset();

    /** Describes all segments, oldest first, the active one last. Does no I/O. */
    List<SegmentExtent> segmentExtents();

    /** Returns an offset below which all segments end before this Raft index. Does no I/O. */
    long segmentOffsetAt(long index);

    /**
     * Declares that the partition has been compacted. From then on, records above the log start offset that precede the
     * first segment or {@code compactedOffset} count as {@link #corruption} unless the compacted prefix covers them.
     */
    void requireCompacted(long compactedOffset);

    /** The offset up to which the compacted prefix is {@link #requireCompacted required} but missing, or 0. */
    long missingCompactedOffset();
}
