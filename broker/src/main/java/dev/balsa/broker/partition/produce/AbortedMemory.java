package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.common.error.ErrorReason;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The broker-wide budget for aborted transactions, which a replica must remember for as long as it has their records.
 * A partition that exhausts it admits no new transaction until its log start advances or it is compacted. Thread-safe.
 */
public final class AbortedMemory {
    private static final long RETRY_MS = 1_000;

    /** One partition cannot take the whole budget. */
    private static final int PARTITION_DIVISOR = 4;
    /** Partitions with less are never rejected, so that they do not suffer for the others. */
    private static final int GUARANTEED_DIVISOR = 1 << 14;

    private final long limitBytes;
    private final HeapAccount account;
    /** The replicas that use over half of what one partition may. */
    private final Set<Share> large = ConcurrentHashMap.newKeySet();

    private final Rejections rejections = new Rejections();

    public AbortedMemory(HeapAccount account) {
        this.account = account;
        this.limitBytes = account.maxBytes();
    }

    /** Reports a single partition's use in proportion to its own limit, if that is nearer than the broker's. */
    public LimitUsage limit() {
        long largest = large.stream().mapToLong(share -> share.bytes).max().orElse(0);
        long presentLimitBytes = account.limitBytes();
        long partitionUse = (long) ((double) largest * PARTITION_DIVISOR / limitBytes * presentLimitBytes);
        return rejections.usage(
                Limit.ABORTED_TRANSACTIONS, Math.max(account.usedBytes(), partitionUse), presentLimitBytes);
    }

    /** The part of the budget that one replica uses. Event loop only. */
    public final class Share {
        private volatile long bytes;

        public void set(long newBytes) {
            if (newBytes != bytes) {
                account.add(newBytes - bytes);
                bytes = newBytes;
                if (newBytes > limitBytes / PARTITION_DIVISOR / 2) {
                    large.add(this);
                } else if (!large.isEmpty()) {
                    large.remove(this);
                }
            }
        }

        /** Returns and counts the error for a new transaction while the budget {@link #isExhausted}. */
        Failure reject() {
            return rejections.count(Limit.ABORTED_TRANSACTIONS
                    .failure(
                            ErrorReason.THROTTLED,
                            "this partition retains too many aborted transactions to begin another; if it is compacted, lower its max.compaction.lag.ms")
                    .withRetryAfterMs(RETRY_MS));
        }

        boolean isExhausted() {
            return bytes >= limitBytes / PARTITION_DIVISOR
                    || (bytes > limitBytes / GUARANTEED_DIVISOR && account.isExhausted());
        }
    }
}
