package dev.balsa.broker.partition.common;

import java.util.concurrent.TimeUnit;

/**
 * Limits of one partition.
 *
 * @param maxQueuedBytes bytes waiting to be proposed; further produces are throttled
 * @param maxUncommittedBytes uncommitted bytes appended by this leader; further batches queue. Below Raft's limit,
 *     which only an inherited tail can then exceed
 * @param maxProposalBytes bytes per Raft proposal
 * @param maxOpenTransactions further transactions are throttled
 * @param producerExpiryMs inactivity after which a producer expires, in entry append time
 * @param maxFetchWaiters long polls and subscriptions waiting for a commit; the budgets of their listeners
 *     usually end first
 * @param saveEveryEntries producer state is saved after this many entries, or after {@code saveEveryNanos}; up to
 *     six times later while a few entries keep arriving
 */
public record PartitionSettings(
        int maxQueuedBytes,
        int maxUncommittedBytes,
        int maxProposalBytes,
        int maxOpenTransactions,
        long producerExpiryMs,
        int maxFetchWaiters,
        int saveEveryEntries,
        long saveEveryNanos) {

    /**
     * How long a replica sleeps while one of its parts polls for something. It exceeds their poll intervals: a part is
     * settled only after a tick in which it was due, and more frequent ticks might never find all parts due at once.
     */
    public static final long SETTLE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_100);

    public static final PartitionSettings DEFAULT = new PartitionSettings(

            /* maxQueuedBytes= */ 32 << 20,
            /* maxUncommittedBytes= */ 6 << 20,
            /* maxProposalBytes= */ 1 << 20,
            /* maxOpenTransactions= */ 10_000,
            /* producerExpiryMs= */ 7L * 24 * 60 * 60 * 1000,
            /* maxFetchWaiters= */ 50_000,
            /* saveEveryEntries= */ 2_000,
            /* saveEveryNanos= */ 5_000_000_000L);

    public PartitionSettings withProducerExpiryMs(long expiryMs) {
        return new PartitionSettings(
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
