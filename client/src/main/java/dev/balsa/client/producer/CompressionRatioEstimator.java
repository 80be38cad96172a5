package dev.balsa.client.producer;

/**
 * Estimates a partition's compression ratio, since {@code batch.size} applies after compression. As in Kafka, the
 * estimate falls slowly and rises quickly, because undersized batches cost less than oversized ones. Written by the
 * sender thread, read by application threads.
 */
final class CompressionRatioEstimator {
    private static final float DECREASE_STEP = 0.005f;
    private static final float INCREASE_STEP = 0.05f;

    private volatile float ratio = 1;

    void update(int uncompressedBytes, int compressedBytes) {
        float observed = Math.min(1, (float) compressedBytes / Math.max(1, uncompressedBytes));
        float before = ratio;
        ratio = observed > before
                ? Math.min(1, Math.max(before + INCREASE_STEP, observed))
                : Math.max(before - DECREASE_STEP, observed);
    }

    /**
     * Returns the uncompressed size limit for a batch.
     *
     * @param compressedBytes the target size after compression
     * @param maxBytes a cap, so that even incompressible data fits in a request
     */
    int uncompressedLimit(int compressedBytes, int maxBytes) {
        return (int) Math.min(Math.max(compressedBytes, maxBytes), compressedBytes / ratio);
    }
}
