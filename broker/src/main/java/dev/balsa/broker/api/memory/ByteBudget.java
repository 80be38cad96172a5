package dev.balsa.broker.api.memory;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * A broker-wide memory limit, shared fairly between connections and between {@linkplain FairShares principals}.
 * Thread-safe.
 *
 * <p>A connection that already uses memory may acquire more only if at least its new total remains free. One
 * connection thus gets at most half, and n greedy ones leave 1/(n+1). A connection that uses nothing may acquire
 * all that is free.
 *
 * <p>Large acquisitions, which would starve or be starved by the others, have a second budget of the same size. It
 * admits one of any size that the heap budget has room for.
 */
public final class ByteBudget {
    /** One connection's usage of a budget, and the principal to which it also counts. */
    public static final class Share {
        private final AtomicLong usedBytes;
        private final AtomicLong largeBytes;
        private final String principal;

        public Share() {
            this(new AtomicLong(), new AtomicLong(), FairShares.ANONYMOUS);
        }

        private Share(AtomicLong usedBytes, AtomicLong largeBytes, String principal) {
            this.usedBytes = usedBytes;
            this.largeBytes = largeBytes;
            this.principal = principal;
        }

        /** Returns the same connection's usage for this principal's requests. Release through the same instance. */
        Share of(String name) {
            return name.equals(principal) ? this : new Share(usedBytes, largeBytes, name);
        }

        public long usedBytes() {
            return usedBytes.get() + largeBytes.get();
        }
    }

    /** A failed acquisition counts as a shortage if it would leave less than 1/6 of the limit. */
    private static final int LOW_WATERMARK_DIVISOR = 6;

    /** No smaller acquisition counts as large, except on a small heap. */
    static final long MIN_LARGE_BYTES = 8 << 20;

    private static final long MAX_REGULAR_BYTES = 16 << 20;
    /** The largest batch with the rest of its decoded request. */
    private static final long MAX_LARGE_BYTES = 100 << 20;

    private final long maxBytes;
    private final long minLargeBytes;
    private final boolean reservesForEmptyShares;
    private final HeapAccount account;
    private final HeapAccount largeAccount;
    private final FairShares principals = new FairShares();
    private final FairShares largePrincipals = new FairShares();
    private final AtomicLong largeBytes = new AtomicLong();
    private final LongAdder rejections = new LongAdder();
    private volatile boolean shortage;

    private ByteBudget(
            long maxBytes,
            long minLargeBytes,
            boolean reservesForEmptyShares,
            HeapAccount account,
            HeapAccount largeAccount) {
        this.maxBytes = maxBytes;
        this.minLargeBytes = minLargeBytes;
        this.reservesForEmptyShares = reservesForEmptyShares;
        this.account = account;
        this.largeAccount = largeAccount;
    }

    /**
     * Creates a budget for allocations that are all small relative to the limit.
     *
     * @param account for this budget alone
     * @param large may be shared with other budgets
     */
    static ByteBudget forSmallAllocations(long minLargeBytes, HeapAccount account, HeapAccount large) {
        return new ByteBudget(account.maxBytes(), minLargeBytes, false, account, large);
    }

    /**
     * Creates a budget that reserves a sixth for empty shares, so that small allocations cannot starve a large one.
     */
    static ByteBudget forLargeAllocations(long maxBytes, long minLargeBytes, HeapAccount account, HeapAccount large) {
        return new ByteBudget(maxBytes, minLargeBytes, true, account, large);
    }

    /** Returns false, acquiring nothing, if the limit or a fair share would be exceeded. */
    public boolean tryAcquire(Share share, long bytes) {
        if (isLarge(bytes)) {
            return tryAcquireLarge(share, bytes);
        }
        long limitBytes = limitBytes();
        long freeBytes = limitBytes - account.usedBytes();
        // Check before adding, so that a hopeless attempt cannot make concurrent ones fail.
        if (hasCapacity(limitBytes, freeBytes - bytes, share.usedBytes.get(), bytes)
                && principals.admits(share.principal, bytes, freeBytes)) {
            account.add(bytes);
            principals.add(share.principal, bytes);
            long own = share.usedBytes.addAndGet(bytes);
            if (hasCapacity(limitBytes, limitBytes - account.usedBytes(), own - bytes, bytes)) {
                return true;
            }
            release(share, bytes);
        }
        if (freeBytes - bytes < limitBytes / LOW_WATERMARK_DIVISOR
                || !principals.admits(share.principal, bytes, freeBytes)) {
            shortage = true;
        }
        rejections.increment();
        return false;
    }

    private boolean hasCapacity(long limitBytes, long left, long own, long more) {
        long reservedBytes = reservesForEmptyShares ? limitBytes / LOW_WATERMARK_DIVISOR : 0;
        return left >= 0 && (own == 0 || (own + more <= left && left >= reservedBytes));
    }

    /** The largest acquisition that does not count as large. */
    long maxRegularBytes() {
        return Math.clamp(maxBytes / 5 * 2, minLargeBytes, MAX_REGULAR_BYTES);
    }

    public boolean isLarge(long bytes) {
        return bytes > maxRegularBytes();
    }

    private synchronized boolean tryAcquireLarge(Share share, long bytes) {
        long used = largeBytes.get();
        boolean exceeds = used + bytes > maxBytes && (used > 0 || bytes > MAX_LARGE_BYTES);
        if (exceeds
                || !largePrincipals.admits(share.principal, bytes, maxBytes - used)
                || !largeAccount.tryAdd(bytes)) {
            shortage = true;
            rejections.increment();
            return false;
        }
        largeBytes.addAndGet(bytes);
        share.largeBytes.addAndGet(bytes);
        largePrincipals.add(share.principal, bytes);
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
            largeAccount.add(-ofLarge);
            largePrincipals.add(share.principal, -ofLarge);
        }
        long bytes = totalBytes - ofLarge;
        account.add(-bytes);
        principals.add(share.principal, -bytes);
        share.usedBytes.addAndGet(-bytes);
    }

    public long usedBytes() {
        return account.usedBytes() + largeBytes.get();
    }

    /** Whether a client that keeps its memory could block others. One large acquisition can block the next. */
    public boolean isScarce() {
        return largeBytes.get() > 0 || account.usedBytes() > limitBytes() / 3;
    }

    /** Whether the bytes fit without touching the last {@code keptBytes}. If not, that counts as a shortage. */
    boolean fitsBefore(long keptBytes, long bytes) {
        boolean fits = isLarge(bytes) || limitBytes() - account.usedBytes() - bytes >= keptBytes;
        if (!fits) {
            shortage = true;
        }
        return fits;
    }

    boolean isWithinFairShare(Share share) {
        return principals.admits(share.principal, 0, limitBytes() - account.usedBytes());
    }

    /** Makes what a request holds already count to another principal. */
    void transfer(Share from, Share to, long totalBytes, long ofLarge) {
        principals.add(from.principal, ofLarge - totalBytes);
        principals.add(to.principal, totalBytes - ofLarge);
        largePrincipals.add(from.principal, -ofLarge);
        largePrincipals.add(to.principal, ofLarge);
    }

    /** The limit while the heap is not short. */
    long maxBytes() {
        return maxBytes;
    }

    /** The limit at present. */
    public long limitBytes() {
        return Math.min(maxBytes, account.limitBytes());
    }

    /** Returns and clears whether an acquisition failed because memory was low. For a single polling thread. */
    public boolean pollShortage() {
        boolean result = shortage;
        shortage = false;
        return result;
    }

    LimitUsage usage(Limit limit) {
        long limitBytes = limitBytes();
        return new LimitUsage(limit, Math.min(limitBytes, usedBytes()), limitBytes, rejections.sum());
    }
}
