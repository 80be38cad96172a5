package dev.balsa.log.segment;

import dev.balsa.log.entry.ControlPayload;
import dev.balsa.raft.log.Entry;

/**
 * The settings established by control entries up to some log position; identical on all replicas.
 *
 * @param logStartOffset earlier records are logically deleted, even if their segment still exists; 0 if unset
 * @param segmentBytes the roll size; 0 to use the broker's setting
 */
public record ControlState(long logStartOffset, long segmentBytes) {
    public static final ControlState NONE = new ControlState(0, 0);

    public ControlState {
        if (logStartOffset < 0 || segmentBytes < 0) {
            throw new IllegalArgumentException("control state out of range: " + logStartOffset + ", " + segmentBytes);
        }
    }

    ControlState after(Entry entry) {
        long start = ControlPayload.logStart(entry);
        long bytes = ControlPayload.segmentBytes(entry);
        return start <= logStartOffset && bytes < 0
                ? this
                : new ControlState(Math.max(logStartOffset, start), bytes < 0 ? segmentBytes : bytes);
    }
}
