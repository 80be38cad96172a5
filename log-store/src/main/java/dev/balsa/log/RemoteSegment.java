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
    public static final int ENCODED_BYTES = 76;

    public RemoteSegment(
            SegmentExtent extent, int logChecksum, int indexBytes, int indexChecksum, long maxTimestampMs) {
        this(extent, logChecksum, indexBytes, indexChecksum, maxTimestampMs, 0);
    }

    public RemoteSegment withUploadId(long id) {
        return new RemoteSegment(extent, logChecksum, indexBytes, indexChecksum, maxTimestampMs, id);
    }

    /** Encodes the components in their order, big-endian. */
    public byte[] encode() {
        return ByteBuffer.allocate(ENCODED_BYTES)
                .putLong(extent.baseOffset())
                .putLong(extent.nextOffset())
                .putLong(extent.sizeBytes())
                .putLong(extent.firstAppendTimeMs())
                .putLong(extent.lastAppendTimeMs())
                .putLong(extent.progressBytes())
                .putInt(logChecksum)
                .putInt(indexBytes)
                .putInt(indexChecksum)
                .putLong(maxTimestampMs)
                .putLong(uploadId)
                .array();
    }

    /** @throws IllegalArgumentException if the length is wrong */
    public static RemoteSegment decode(byte[] bytes) {
        if (bytes.length != ENCODED_BYTES) {
            throw new IllegalArgumentException("a remote segment cannot have " + bytes.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new RemoteSegment(
                new SegmentExtent(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong()),
                in.getInt(),
                in.getInt(),
                in.getInt(),
                in.getLong(),
                in.getLong());
    }
}
