package dev.balsa.common.record;

/** The records of one batch, decompressed incrementally. Not thread-safe. */
public interface PayloadStream extends AutoCloseable {
    /**
     * Decompresses into {@code target[start, start + maxBytes)}.
     *
     * @param maxBytes at least 1
     * @return the number of bytes, at least 1, or -1 at the end
     * @throws InvalidBatchException {@code COMPRESSION} or {@code PAYLOAD_TOO_LARGE}
     */
    int read(byte[] target, int start, int maxBytes) throws InvalidBatchException;

    /** Frees the codec's native memory. */
    @Override
    void close();
}
