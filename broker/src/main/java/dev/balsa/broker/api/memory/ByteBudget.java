package dev.balsa.broker.api.memory;

import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * A broker-wide memory limit, shared fairly between connections. Thread-safe.
 *
 * <p>A connection that already uses memory may acquire more only if at least its new total remains free. One
 * connection thus gets at most half, and n greedy ones leave 1/(n+1). A connection that uses nothing may acquire
 * all that is free.
 *
 * <p>Large acquisitions, which would starve or be starved by the others, have a second budget of the same size. It
 * always admits one.
 */
public final class ByteBudget {
    /** One connection's usage of a budget. */
    public static final class Share {
        private final AtomicLong usedBytes = new AtomicLong();

        private final AtomicLong largeBytes = new AtomicLong();

        public long usedBytes() {
            return usedBytes.get() + largeBytes.get();
        }
    }

    /** A failed acquisition counts as a shortage if it would leave less than 1/6 of the limit. */
    private static final int LOW_WATERMARK_DIVISOR = 6;

    private static final long MIN_LARGE_BYTES = 8 << 20;
    private static final long MAX_REGULAR_BYTES = 16 << 20;
    /** The largest batch with the rest of its decoded request. */
    private static final long MAX_LARGE_BYTES = 100 << 20;

    private final long limitBytes;
    private final long reservedBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong largeBytes = new AtomicLong();
    private final LongAdder rejections = new LongAdder();
    private volatile boolean shortage;

    private ByteBudget(long limitBytes, long reservedBytes) {
        this.limitBytes = limitBytes;
        this.reservedBytes = reservedBytes;
    }

    /** Creates a budget for allocations that are all small relative to the limit. */
    public static ByteBudget forSmallAllocations(long limitBytes) {
        return new ByteBudget(limitBytes, 0);
    }

    /**
     * Creates a budget that reserves a sixth for empty shares, so that small allocations cannot starve a large one.
     */
    public static ByteBudget forLargeAllocations(long limitBytes) {
        return new ByteBudget(limitBytes, limitBytes / LOW_WATERMARK_DIVISOR);
    }

    /** Returns false, acquiring nothing, if the limit or the connection's fair share would be exceeded. */
    public boolean tryAcquire(Share share, long bytes) {
        if (isLarge(bytes)) {
            return tryAcquireLarge(share, bytes);
        }
        // Check before adding, so that a hopeless attempt cannot make concurrent ones fail.
        if (hasCapacity(usedBytes.get(), share.usedBytes.get(), bytes)) {
            long used = usedBytes.addAndGet(bytes);
            long own = share.usedBytes.addAndGet(bytes);
            if (hasCapacity(used - bytes, own - bytes, bytes)) {
                return true;
            }
            release(share, bytes);
        }
        if (limitBytes - usedBytes.get() - bytes < limitBytes / LOW_WATERMARK_DIVISOR) {
            shortage = true;
        }
        rejections.increment();
        return false;
    }

    private boolean hasCapacity(long used, long own, long more) {
        long left = limitBytes - used - more;
        return left >= 0 && (own == 0 || (own + more <= left && left >= reservedBytes));
    }

    /** The largest acquisition that does not count as large. */
    public long maxRegularBytes() {
        return Math.clamp(limitBytes / 5 * 2, MIN_LARGE_BYTES, MAX_REGULAR_BYTES);
    }

    public boolean isLarge(long bytes) {
        return bytes > maxRegularBytes();
    }

    private synchronized boolean tryAcquireLarge(Share share, long bytes) {
        long used = largeBytes.get();
        if (used + bytes > limitBytes && (used > 0 || bytes > MAX_LARGE_BYTES)) {
            shortage = true;
            rejections.increment();
            return false;
        }
        largeBytes.addAndGet(bytes);
        share.largeBytes.addAndGet(bytes);
        return true;
    }

    /** Releases one acquisition. */
    public void release(Share share, long bytes) {
        release(share, bytes, isLarge(bytes) ? bytes : 0);
    }

    /** Releases several acquisitions, of which the large ones make up {@code ofLarge}. */
    void release(Share share, long totalBytes, long ofLarge) {
        if (ofLarge > 0) {
            largeBytes.addAndGet(-ofLarge);
            share.largeBytes.addAndGet(-ofLarge);
        }
        long bytes = totalBytes - ofLarge;
        usedBytes.addAndGet(-bytes);
        share.usedBytes.addAndGet(-bytes);
    }

    public long usedBytes() {
        return usedBytes.get() + largeBytes.get();
    }

    /** Whether a client that keeps its memory could block others. One large acquisition can block the next. */
    public boolean isScarce() {
        return largeBytes.get() > 0 || usedBytes.get() > limitBytes / 3;
    }

    /** Whether the bytes fit without touching the last {@code keptBytes}. If not, that counts as a shortage. */
    boolean fitsBefore(long keptBytes, long bytes) {
        boolean fits = isLarge(bytes) || limitBytes - usedBytes.get() - bytes >= keptBytes;
        if (!fits) {
            shortage = true;
        }
        return fits;
    }

    public long limitBytes() {
        return limitBytes;
    }

    /** Returns and clears whether an acquisition failed because memory was low. For a single polling thread. */
    public boolean pollShortage() {
        boolean result = shortage;
        shortage = false;
        return result;
    }

    LimitUsage usage(Limit limit) {
        return new LimitUsage(limit, Math.min(limitBytes, usedBytes()), limitBytes, rejections.sum());
    }
}
