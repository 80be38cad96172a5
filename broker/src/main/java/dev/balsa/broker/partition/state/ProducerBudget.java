package dev.balsa.broker.partition.state;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.FifoHolders;
import dev.balsa.broker.limit.GrowthShares;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The broker-wide budgets for producer state: the heap of the rows in memory, and the number of all rows. While the
 * cache is exceeded, replicas evict down to equal shares of half of it. Thread-safe.
 */
public final class ProducerBudget {
    private static final long RETRY_MS = 50;

    /** The heap of a new row, roughly. */
    private static final long ROW_BYTES = 256;

    private volatile long cacheBytes;
    private volatile long maxResidentBytes;
    private final long maxRows;
    private final AtomicLong residentBytes = new AtomicLong();
    private final AtomicLong rows = new AtomicLong();
    /** The replicas that have any rows. */
    private final AtomicLong holders = new AtomicLong();

    private final Rejections rejections = new Rejections();
    private final GrowthShares rowShares = new GrowthShares();

    /** Of the heap beyond the cache. */
    private final GrowthShares unsavedShares = new GrowthShares();

    private final FifoHolders unsavedHolders = new FifoHolders(unsavedShares::add);

    /** @param unsavedBytes the heap beyond the cache for rows that cannot be evicted yet */
    public ProducerBudget(long cacheBytes, long unsavedBytes, long maxRows) {
        this.maxRows = maxRows;
        setLimits(cacheBytes, unsavedBytes);
    }

    public void setLimits(long cacheBytes, long unsavedBytes) {
        this.cacheBytes = cacheBytes;
        this.maxResidentBytes = cacheBytes + unsavedBytes;
        resizeUnsaved();
    }

    /** The lock keeps an older size from overtaking a newer one. */
    private synchronized void resizeUnsaved() {
        unsavedHolders.resize(unsavedBytes());
    }

    /** A transactional producer has a second row for its transactions. */
    static int rowsPerProducer(boolean isTransactional) {
        return isTransactional ? 2 : 1;
    }

    GrowthShares rowShares() {
        return rowShares;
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

    /** Whether the owner's new producers must be passed to {@link #admit}. */
    public boolean concerns(String owner) {
        return !owner.equals(FairShares.ANONYMOUS) || rows.get() >= maxRows || residentBytes.get() > maxResidentBytes;
    }

    /** Returns null if the owner may add a producer to a partition. Otherwise counts the error. */
    public @Nullable Failure admit(String owner, boolean isTransactional) {
        int added = rowsPerProducer(isTransactional);
        Failure failure = checkRows(owner, added);
        if (failure == null) {
            failure = checkUnsaved(owner);
        }
        if (failure != null) {
            return rejections.count(failure);
        }
        if (isOverCache()) {
            unsavedHolders.add(owner, added * ROW_BYTES);
        }
        return null;
    }

    private @Nullable Failure checkRows(String owner, int added) {
        long used = rows.get();
        // The leaders of the partitions that this broker follows can take it beyond the limit.
        if (rowShares.admitsOverdraft(owner, added, used, maxRows)) {
            return null;
        }
        if (used >= maxRows) {
            return Limit.PRODUCERS.failure(
                    ErrorReason.LIMIT_EXCEEDED, "the partition's leader has no room for another producer");
        }
        return rowShares.admits(owner, added, used, maxRows)
                ? null
                : Limit.PRODUCERS.overShare(ErrorReason.LIMIT_EXCEEDED, owner);
    }

    private @Nullable Failure checkUnsaved(String owner) {
        if (residentBytes.get() > maxResidentBytes) {
            return Limit.PRODUCER_MEMORY
                    .failure(ErrorReason.THROTTLED, "new producers arrive faster than the broker saves them")
                    .withRetryAfterMs(RETRY_MS);
        }
        return unsavedShares.admits(owner, 0, unsavedBytes(), maxResidentBytes - cacheBytes)
                ? null
                : Limit.PRODUCER_MEMORY.overShare(ErrorReason.THROTTLED, owner).withRetryAfterMs(RETRY_MS);
    }

    private long unsavedBytes() {
        return Math.max(0, residentBytes.get() - cacheBytes);
    }

    long rows() {
        return rows.get();
    }

    public List<LimitUsage> limits() {
        return List.of(
                rejections.usage(Limit.PRODUCERS, rows.get(), maxRows).heldBy(rowShares.largest(rows.get(), maxRows)),
                rejections
                        .usage(Limit.PRODUCER_MEMORY, residentBytes.get(), maxResidentBytes)
                        .heldBy(unsavedShares.largest(unsavedBytes(), maxResidentBytes - cacheBytes)));
    }

    /** The part of the budgets that one replica uses. Event loop only, except for {@link #isOverShare}. */
    final class Share {
        private volatile long bytes;
        private long count;

        void set(long newBytes, long newCount) {
            if (newBytes != bytes) {
                long before = residentBytes.getAndAdd(newBytes - bytes);
                if (Math.max(before, before + newBytes - bytes) > cacheBytes) {
                    resizeUnsaved();
                }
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
