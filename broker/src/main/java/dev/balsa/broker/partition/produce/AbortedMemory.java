package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.FifoHolders;
import dev.balsa.broker.limit.GrowthShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.common.error.ErrorReason;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The broker-wide budget for aborted transactions, which a replica must remember for as long as it has their records.
 * A partition that exhausts it admits no new transaction until its log start advances or it is compacted. Thread-safe.
 */
public final class AbortedMemory {
    private static final long RETRY_MS = 1_000;

    /** What an aborted transaction takes, typically. */
    private static final long TRANSACTION_BYTES = 5;

    /** One partition cannot take the whole budget. */
    private static final int PARTITION_DIVISOR = 4;
    /** Partitions with less are never rejected, so that they do not suffer for the others. */
    private static final int GUARANTEED_DIVISOR = 1 << 14;

    private final long limitBytes;
    private final HeapAccount account;
    /** The replicas that use over half of what one partition may. */
    private final Set<Share> large = ConcurrentHashMap.newKeySet();

    private final Rejections rejections = new Rejections();
    private final LongAdder notOpened = new LongAdder();
    private final GrowthShares principals = new GrowthShares();

    public AbortedMemory(HeapAccount account) {
        this.account = account;
        this.limitBytes = account.maxBytes();
    }

    /** Reports a single partition's use in proportion to its own limit, if that is nearer than the broker's. */
    public LimitUsage limit() {
        long largest = large.stream().mapToLong(share -> share.bytes).max().orElse(0);
        long presentLimitBytes = account.limitBytes();
        long partitionUse = (long) ((double) largest * PARTITION_DIVISOR / limitBytes * presentLimitBytes);
        Holding holding = large.stream()
                .map(share -> share.inPartition.largest(share.bytes, limitBytes / PARTITION_DIVISOR))
                .sorted(Comparator.comparing(Holding::holder))
                .reduce(principals.largest(account.usedBytes(), presentLimitBytes), Holding::orLarger);
        return rejections
                .usage(Limit.ABORTED_TRANSACTIONS, Math.max(account.usedBytes(), partitionUse), presentLimitBytes)
                .heldBy(holding);
    }

    /** Adds the transactions that partitions had no room to open to the rejections of their limit. */
    public LimitUsage withOpenRejections(LimitUsage usage) {
        return usage.limit() == Limit.TRANSACTION_MEMORY ? usage.plusRejections(notOpened.sum()) : usage;
    }

    /** The part of the budget that one replica uses. Event loop only. */
    public final class Share {
        private final GrowthShares inPartition = new GrowthShares();
        private final FifoHolders holders = new FifoHolders((holder, amount) -> {
            inPartition.add(holder, amount);
            principals.add(holder, amount);
        });
        private volatile long bytes;

        public void set(long newBytes) {
            if (newBytes != bytes) {
                holders.resize(newBytes);
                account.add(newBytes - bytes);
                bytes = newBytes;
                if (newBytes > limitBytes / PARTITION_DIVISOR / 2) {
                    large.add(this);
                } else if (!large.isEmpty()) {
                    large.remove(this);
                }
            }
        }

        /** Notes that a transaction of the owner was aborted. */
        void onAborted(String owner) {
            holders.add(owner, TRANSACTION_BYTES);
        }

        /** Counts a transaction that the partition has no room to open. */
        void onOpenRejected() {
            notOpened.increment();
        }

        /** Returns null if the owner may begin a transaction in the partition. Otherwise counts the error. */
        @Nullable
        Failure check(String owner) {
            long maxBytes = limitBytes / PARTITION_DIVISOR;
            boolean hasFew = bytes <= limitBytes / GUARANTEED_DIVISOR;
            Failure failure = null;
            if (bytes >= maxBytes || (!hasFew && account.isExhausted())) {
                failure = Limit.ABORTED_TRANSACTIONS.failure(
                        ErrorReason.THROTTLED,
                        "this partition retains too many aborted transactions to begin another; if it is compacted, lower its max.compaction.lag.ms");
            } else if (!hasFew
                    && !(inPartition.admits(owner, 0, bytes, maxBytes)
                            && principals.admits(owner, 0, account.usedBytes(), account.limitBytes()))) {
                failure = Limit.ABORTED_TRANSACTIONS.overShare(ErrorReason.THROTTLED, owner);
            }
            return failure == null ? null : rejections.count(failure.withRetryAfterMs(RETRY_MS));
        }
    }
}
