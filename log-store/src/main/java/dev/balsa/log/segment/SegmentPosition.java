package dev.balsa.log.segment;

/**
 * The end of a group's segments, as recorded in a checkpoint. It holds all state needed to continue appending, even if
 * earlier entries are corrupt.
 *
 * @param prefix summary of the entries before this position
 * @param lastKind kind code of the last entry, which may trigger a roll; 0 if the active segment is empty
 * @param segmentNumber names the active segment; -1 if there is none yet
 * @param filePosition end of the last entry in the active segment's file
 */
public record SegmentPosition(LogPrefix prefix, int lastKind, long segmentNumber, long filePosition) {
    public static final SegmentPosition EMPTY = before(LogPrefix.EMPTY);

    /** The position of a log that follows the prefix and has no segment yet. */
    public static SegmentPosition before(LogPrefix prefix) {
        return new SegmentPosition(prefix, 0, -1, 0);
    }

    /** Index of the last entry before this position; for an empty log, the snapshot index or 0. */
    public long lastIndex() {
        return prefix.previous().index();
    }

    /** Term of the last entry, or 0; known even if that entry is corrupt. */
    public int lastTerm() {
        return prefix.previous().term();
    }

    /** Offset the next record will get. */
    public long nextOffset() {
        return prefix.startOffset();
    }
}
