package dev.balsa.log.segment;

import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;

/**
 * Decides when a segment rolls. Depends only on the entries, so that replicas agree without coordination.
 *
 * @param lastKind kind code of the last entry, 0 if unknown or none
 * @param holdsRecord a segment without records rolls only when SHARE entries fill it
 * @param segmentBytes the roll size set in the log, 0 if unset
 */
record RollPolicy(long position, int lastKind, boolean holdsRecord, long segmentBytes) {
    /** Whether this entry begins the next segment. */
    boolean rollsBefore(Entry entry, long defaultBytes) {
        long maxBytes = segmentBytes > 0 ? segmentBytes : defaultBytes;
        boolean isFull = position + entry.sizeBytes() > maxBytes;
        return holdsRecord ? isFull || lastKind == EntryKind.ROLL.code() : isFull && lastKind == EntryKind.SHARE.code();
    }

    RollPolicy with(Entry entry) {
        long newBytes = ControlPayload.segmentBytes(entry);
        return new RollPolicy(
                position + entry.sizeBytes(),
                entry.kind().code(),
                holdsRecord || EntryFrame.recordCount(entry) > 0,
                newBytes > 0 ? newBytes : segmentBytes);
    }
}
