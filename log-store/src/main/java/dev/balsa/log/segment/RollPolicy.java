package dev.balsa.log.segment;

import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;

/**
 * Decides when a segment rolls. Depends only on the entries, so that replicas agree without coordination.
 *
 * @param lastKind kind code of the last entry, 0 if unknown or none
 * @param holdsRecord a segment without records rolls only when progress entries fill it
 * @param segmentBytes the roll size set in the log, 0 if unset
 */
record RollPolicy(long position, int lastKind, boolean holdsRecord, long segmentBytes) {
    /** A segment that progress entries alone have filled can be deleted once it is closed. */
    private static final long MAX_BYTES_WITHOUT_RECORDS = 2 << 20;

    /** Whether this entry begins the next segment. */
    boolean rollsBefore(Entry entry, long defaultBytes) {
        long maxBytes = segmentBytes > 0 ? segmentBytes : defaultBytes;
        long end = position + entry.sizeBytes();
        if (holdsRecord) {
            return end > maxBytes || lastKind == ControlKinds.ROLL.code();
        }
        return lastKind != 0
                && EntryKind.ofCode(lastKind).isProgress()
                && (end > maxBytes || position > MAX_BYTES_WITHOUT_RECORDS);
    }

    RollPolicy with(Entry entry) {
        long newBytes = ControlPayload.segmentBytes(entry);
        return new RollPolicy(
                position + entry.sizeBytes(),
                entry.kind().code(),
                holdsRecord || EntryFrame.offsetCount(entry) > 0,
                newBytes > 0 ? newBytes : segmentBytes);
    }
}
