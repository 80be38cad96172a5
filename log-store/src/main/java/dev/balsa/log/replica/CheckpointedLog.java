package dev.balsa.log.replica;

import dev.balsa.log.segment.SegmentPosition;

/**
 * The deletion bounds set by a group's last durable checkpoint. Only segments below both may be deleted, so that
 * recovery finds all it needs and knows that missing segments were deleted on purpose.
 *
 * @param segmentNumber names the segment that contains the checkpoint
 * @param logStartOffset log start offset as of the checkpoint
 * @param lastIndex the last entry in the segments as of the checkpoint
 */
public record CheckpointedLog(long segmentNumber, long logStartOffset, long lastIndex) {
    /** Nothing may be deleted. */
    public static final CheckpointedLog NONE = new CheckpointedLog(Long.MIN_VALUE, 0, 0);

    public static CheckpointedLog at(SegmentPosition position) {
        return new CheckpointedLog(
                position.segmentNumber(), position.prefix().control().logStartOffset(), position.lastIndex());
    }
}
