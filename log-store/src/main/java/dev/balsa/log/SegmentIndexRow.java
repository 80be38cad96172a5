package dev.balsa.log;

/**
 * An entry at which a read of a segment file can start.
 *
 * @param offset the entry's base offset
 * @param position in bytes from the start of the file
 * @param maxTimestampBeforeMs the largest record timestamp before it in the segment, or -1
 */
public record SegmentIndexRow(long offset, long position, long maxTimestampBeforeMs) {}
