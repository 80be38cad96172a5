package dev.balsa.log;

/**
 * A closed segment whose {@code .log} and {@code .idx} files are in the object store. Only its offsets relate it to the
 * partition: after a restore, the files hold the group id and Raft indexes of the original.
 *
 * @param logChecksum CRC32C of the {@code .log} file, whose size is that of the extent
 * @param indexChecksum CRC32C of the {@code .idx} file
 * @param maxTimestampMs largest record timestamp, or -1
 */
public record RemoteSegment(
        SegmentExtent extent, int logChecksum, int indexBytes, int indexChecksum, long maxTimestampMs) {}
