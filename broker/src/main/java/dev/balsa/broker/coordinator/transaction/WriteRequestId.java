package dev.balsa.broker.coordinator.transaction;

/**
 * Identifies a request that runs a whole transaction, and its retries.
 *
 * @param sequence chosen by the client; increases within a transactional id
 * @param digest a hash of the request's content
 */
public record WriteRequestId(long sequence, String digest) {
    static final WriteRequestId NONE = new WriteRequestId(0, "");
}
