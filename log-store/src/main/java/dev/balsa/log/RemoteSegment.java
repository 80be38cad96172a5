package dev.balsa.log;

import java.nio.ByteBuffer;

/**
 * A closed segment whose {@code .log} and {@code .idx} files are in the object store. Only its offsets relate it to the
 * partition: after a restore, the files hold the group id and Raft indexes of the original.
 *
 * @param logChecksum CRC32C of the {@code .log} file, whose size is that of the extent
 * @param indexChecksum CRC32C of the {@code .idx} file
 * @param maxTimestampMs largest record timestamp, or -1
 * @param uploadId part of the keys, so that an upload never writes an object that is being deleted; 0 for none
 */
public record RemoteSegment(
        SegmentExtent extent, int logChecksum, int indexBytes, int indexChecksum, long maxTimestampMs, long uploadId) {
    private static final int FIXED_BYTES = 60;

    public RemoteSegment(
            SegmentExtent extent, int logChecksum, int indexBytes, int indexChecksum, long maxTimestampMs) {
        this(extent, logChecksum, indexBytes, indexChecksum, maxTimestampMs, 0);
    }

    public RemoteSegment withUploadId(long id) {
        return new RemoteSegment(extent, logChecksum, indexBytes, indexChecksum, maxTimestampMs, id);
    }

    public static boolean isEncodedSize(int sizeBytes) {
        return sizeBytes == FIXED_BYTES
                || sizeBytes == FIXED_BYTES + Long.BYTES
                || sizeBytes == FIXED_BYTES + 2 * Long.BYTES;
    }

    /**
     * Encodes the components in their order, big-endian. The size of the SHARE entries and the upload id come last, and
     * are omitted from the end while they are 0.
     */
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(
                        FIXED_BYTES + (uploadId != 0 ? 2 : extent.shareBytes() > 0 ? 1 : 0) * Long.BYTES)
                .putLong(extent.baseOffset())
                .putLong(extent.nextOffset())
                .putLong(extent.sizeBytes())
                .putLong(extent.firstAppendTimeMs())
                .putLong(extent.lastAppendTimeMs())
                .putInt(logChecksum)
                .putInt(indexBytes)
                .putInt(indexChecksum)
                .putLong(maxTimestampMs);
        if (out.hasRemaining()) {
            out.putLong(extent.shareBytes());
        }
        return (out.hasRemaining() ? out.putLong(uploadId) : out).array();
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
                in.getLong(),
                bytes.length > FIXED_BYTES + Long.BYTES ? in.getLong(FIXED_BYTES + Long.BYTES) : 0);
    }
}
