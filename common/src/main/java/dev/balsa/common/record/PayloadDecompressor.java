package dev.balsa.common.record;

import java.nio.ByteBuffer;

/** Decompresses the records of one batch. */
public interface PayloadDecompressor {
    /**
     * Decompresses {@code payload} without changing its position or limit.
     *
     * @param maxPayloadBytes output limit; implementations must not allocate much more, whatever size the payload
     *     declares
     * @return the decompressed bytes, from position to limit
     * @throws InvalidBatchException {@code COMPRESSION} if the payload is corrupt or the codec unavailable, {@code
     *     PAYLOAD_TOO_LARGE} if the limit is exceeded
     */
    ByteBuffer decompress(CompressionType type, ByteBuffer payload, int maxPayloadBytes) throws InvalidBatchException;
}
