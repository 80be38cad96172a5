package dev.balsa.broker.partition.state;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The broker-wide budgets for producer state: the heap of the rows in memory, and the number of all rows. While the
 * cache is exceeded, replicas evict down to equal shares of half of it. Thread-safe.
 */
public final class ProducerBudget {
    private static final long RETRY_MS = 50;

    private volatile long cacheBytes;
    private volatile long maxResidentBytes;
    private final long maxRows;
    private final AtomicLong residentBytes = new AtomicLong();
    private final AtomicLong rows = new AtomicLong();
    /** The replicas that have any rows. */
    private final AtomicLong holders = new AtomicLong();

    private final Rejections rejections = new Rejections();

    /** @param unsavedBytes the heap beyond the cache for rows that cannot be evicted yet */
    public ProducerBudget(long cacheBytes, long unsavedBytes, long maxRows) {
        this.maxRows = maxRows;
        setLimits(cacheBytes, unsavedBytes);
    }

    public void setLimits(long cacheBytes, long unsavedBytes) {
        this.cacheBytes = cacheBytes;
        this.maxResidentBytes = cacheBytes + unsavedBytes;
    }

    public long residentBytes() {
        return residentBytes.get();
    }

    /** The part of {@link #residentBytes} that the cache has room for. */
    public long cachedBytes() {
        return Math.min(residentBytes.get(), cacheBytes);
    }

    boolean isOverCache() {
        return residentBytes.get() > cacheBytes;
    }

    /** The heap that a replica may keep at present. */
    long allowedBytes() {
        return isOverCache() ? cacheBytes / 2 / Math.max(1, holders.get()) : Long.MAX_VALUE;
    }

    /** Whether a producer that is new to a partition has to be rejected. */
    public boolean isExhausted() {
        return rows.get() >= maxRows || residentBytes.get() > maxResidentBytes;
    }

    /** Returns and counts the error for a new producer while the budget {@link #isExhausted}. */
    public Failure reject() {
        return rejections.count(
                rows.get() >= maxRows
                        ? Limit.PRODUCERS.failure(
                                ErrorReason.LIMIT_EXCEEDED, "the partition's leader has no room for another producer")
                        : Limit.PRODUCER_MEMORY
                                .failure(
                                        ErrorReason.THROTTLED, "new producers arrive faster than the broker saves them")
                                .withRetryAfterMs(RETRY_MS));
    }

    long rows() {
        return rows.get();
    }

    public List<LimitUsage> limits() {
        return List.of(
                rejections.usage(Limit.PRODUCERS, rows.get(), maxRows),
                rejections.usage(Limit.PRODUCER_MEMORY, residentBytes.get(), maxResidentBytes));
    }

    /** The part of the budgets that one replica uses. Event loop only, except for {@link #isOverShare}. */
    final class Share {
        private volatile long bytes;
        private long count;

        void set(long newBytes, long newCount) {
            if (newBytes != bytes) {
                residentBytes.addAndGet(newBytes - bytes);
                bytes = newBytes;
            }
            if (newCount != count) {
                rows.addAndGet(newCount - count);
                holders.addAndGet(Long.signum(newCount) - Long.signum(count));
                count = newCount;
            }
        }

        boolean isOverShare() {
            return bytes > allowedBytes();
        }
    }
}
