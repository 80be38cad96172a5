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
    private static final int FIXED_BYTES = 60;

    public static boolean isEncodedSize(int sizeBytes) {
        return sizeBytes == FIXED_BYTES || sizeBytes == FIXED_BYTES + Long.BYTES;
    }

    /** Encodes the components in their order, big-endian. The size of the SHARE entries comes last, unless it is 0. */
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + (extent.shareBytes() > 0 ? Long.BYTES : 0))
                .putLong(extent.baseOffset())
                .putLong(extent.nextOffset())
                .putLong(extent.sizeBytes())
                .putLong(extent.firstAppendTimeMs())
                .putLong(extent.lastAppendTimeMs())
                .putInt(logChecksum)
                .putInt(indexBytes)
                .putInt(indexChecksum)
                .putLong(maxTimestampMs);
        return (out.hasRemaining() ? out.putLong(extent.shareBytes()) : out).array();
    }

    /** @throws IllegalArgumentException if the length is wrong */
    public static RemoteSegment decode(byte[] bytes) {
        if (!isEncodedSize(bytes.length)) {
            throw new IllegalArgumentException("a remote segment cannot have " + bytes.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        long shareBytes = bytes.length > FIXED_BYTES ? in.getLong(FIXED_BYTES) : 0;
        return new RemoteSegment(
                new SegmentExtent(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), shareBytes),
                in.getInt(),
                in.getInt(),
                in.getInt(),
                in.getLong());
    }
}
