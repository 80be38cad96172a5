package dev.balsa.broker.partition.common;

/**
 * Limits of one partition.
 *
 * @param maxBatchBytes the largest batch that the journal holds, whatever the topic allows; at most
 *     {@link #MAX_BATCH_BYTES_CAP}
 * @param maxQueuedBytes bytes waiting to be proposed; further produces are throttled
 * @param maxUncommittedBytes uncommitted bytes appended by this leader; further batches queue. Below Raft's limit,
 *     which only an inherited tail can then exceed
 * @param maxProposalBytes bytes per Raft proposal
 * @param maxOpenTransactions further transactions are throttled
 * @param producerExpiryMs inactivity after which a producer expires, in entry append time
 * @param maxFetchWaiters long polls and subscriptions waiting for a commit
 * @param saveEveryEntries producer state is saved after this many entries, or after {@code saveEveryNanos}
 */
public record PartitionSettings(
        int maxBatchBytes,
        int maxQueuedBytes,
        int maxUncommittedBytes,
        int maxProposalBytes,
        int maxOpenTransactions,
        long producerExpiryMs,
        int maxFetchWaiters,
        int saveEveryEntries,
        long saveEveryNanos) {
    public static final int MAX_BATCH_BYTES_CAP = 8 << 20;

    public static final PartitionSettings DEFAULT = new PartitionSettings(
            /* maxBatchBytes= */ 1 << 20,
            /* maxQueuedBytes= */ 32 << 20,
            /* maxUncommittedBytes= */ 6 << 20,
            /* maxProposalBytes= */ 1 << 20,
            /* maxOpenTransactions= */ 10_000,
            /* producerExpiryMs= */ 7L * 24 * 60 * 60 * 1000,
            /* maxFetchWaiters= */ 1_000,
            /* saveEveryEntries= */ 2_000,
            /* saveEveryNanos= */ 5_000_000_000L);

    public PartitionSettings {
        if (maxBatchBytes < 1 || maxBatchBytes > MAX_BATCH_BYTES_CAP) {
            throw new IllegalArgumentException(
                    "maxBatchBytes " + maxBatchBytes + " is not in 1.." + MAX_BATCH_BYTES_CAP);
        }
    }

    /** Returns a copy with the configurable limits: {@code maxBatchBytes} and {@code producerExpiryMs}. */
    public PartitionSettings with(int bytes, long expiryMs) {
        return new PartitionSettings(
                bytes,
                maxQueuedBytes,
                maxUncommittedBytes,
                maxProposalBytes,
                maxOpenTransactions,
                expiryMs,
                maxFetchWaiters,
                saveEveryEntries,
                saveEveryNanos);
    }
}
