package dev.balsa.log;

import java.nio.ByteBuffer;

/**
 * A closed segment whose {@code .log} and {@code .idx} files are in the object store. Only its offsets relate it to the
 * partition: after a restore, the files hold the group id and Raft indexes of the original.
 *
 * @param logChecksum CRC32C of the {@code .log} file, whose size is that of the extent
 * @param indexChecksum CRC32C of the {@code .idx} file
 * @param maxTimestampMs largest record timestamp, or -1
 */
public record RemoteSegment(
        SegmentExtent extent, int logChecksum, int indexBytes, int indexChecksum, long maxTimestampMs) {
    public static final int ENCODED_BYTES = 60;

    /** Encodes the components in their order, big-endian. */
    public byte[] encode() {
        return ByteBuffer.allocate(ENCODED_BYTES)
                .putLong(extent.baseOffset())
                .putLong(extent.nextOffset())
                .putLong(extent.sizeBytes())
                .putLong(extent.firstAppendTimeMs())
                .putLong(extent.lastAppendTimeMs())
                .putInt(logChecksum)
                .putInt(indexBytes)
                .putInt(indexChecksum)
                .putLong(maxTimestampMs)
                .array();
    }

    /** @throws IllegalArgumentException if the length is wrong */
    public static RemoteSegment decode(byte[] bytes) {
        if (bytes.length != ENCODED_BYTES) {
            throw new IllegalArgumentException("a remote segment cannot have " + bytes.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new RemoteSegment(
                new SegmentExtent(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong()),
                in.getInt(),
                in.getInt(),
                in.getInt(),
                in.getLong());
    }
}
