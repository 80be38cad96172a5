package dev.balsa.broker.api.memory;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A broker-wide memory limit, shared fairly between connections and between {@linkplain FairShares holders}.
 * Thread-safe.
 *
 * <p>A connection that already uses memory may acquire more only if at least its new total remains free. One
 * connection thus gets at most half, and n greedy ones leave 1/(n+1). A connection that uses nothing may acquire
 * all that is free.
 *
 * <p>A holder under its equal share may use all that is free. Before that runs out, it leaves a {@link Demand} for the
 * {@link Evictor}. Clients without a login share an eighth, and applications cannot use the last sixteenth of the
 * request budget.
 *
 * <p>Large acquisitions, which would starve or be starved by the others, have a second budget of the same size. It
 * admits one of any size that the heap budget has room for.
 */
public final class ByteBudget {
    /** One connection's usage of a budget, and the holder to which it also counts. */
    public static final class Share {
        private final AtomicLong usedBytes;
        private final AtomicLong largeBytes;
        /** The part of {@code usedBytes} that calls without a login hold. */
        private final AtomicLong withoutLoginBytes;

        private final Holder holder;

        public Share() {
            this(new AtomicLong(), new AtomicLong(), new AtomicLong(), Holder.BROKER);
        }

        private Share(AtomicLong usedBytes, AtomicLong largeBytes, AtomicLong withoutLoginBytes, Holder holder) {
            this.usedBytes = usedBytes;
            this.largeBytes = largeBytes;
            this.withoutLoginBytes = withoutLoginBytes;
            this.holder = holder;
        }

        /** Returns the same connection's usage for this holder's requests. Release through the same instance. */
        Share of(Holder other) {
            return new Share(usedBytes, largeBytes, withoutLoginBytes, other);
        }

        public long usedBytes() {
            return usedBytes.get() + largeBytes.get();
        }
    }

    /** Asks that holders of more than {@code fairShareBytes} give up {@code bytes}. */
    record Demand(long bytes, long fairShareBytes) {}

    /** The parts of the limit that only administrators, probes and logins may use, and that only the first may. */
    private static final int RESERVE_DIVISOR = 16;

    private static final int ADMINISTRATOR_DIVISOR = 32;
    /** Calls without a login may keep this part of the limit, and briefly take twice as much. */
    private static final int WITHOUT_LOGIN_DIVISOR = 16;
    /** Beyond that part, a connection still gets room for a login or a probe, and older calls make way. */
    private static final long LOGIN_BYTES = 20 << 10;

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
    private final FairShares holders = new FairShares();
    private final FairShares largeHolders = new FairShares();
    private final FairShares addresses = new FairShares();
    private final AtomicLong withoutLoginBytes = new AtomicLong();
    private final AtomicReference<@Nullable Demand> demand = new AtomicReference<>();
    private final AtomicReference<@Nullable Demand> largeDemand = new AtomicReference<>();
    private final LongAdder evictions = new LongAdder();
    private volatile @Nullable Runnable onDemand;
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
     * Creates a budget with a reserve, for allocations that are all small relative to the limit.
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

    /** Declares that the budget's memory can be taken back. The action must not block. */
    void onDemand(Runnable action) {
        onDemand = action;
    }

    /** Returns false, acquiring nothing, if the limit or a fair share would be exceeded. */
    public boolean tryAcquire(Share share, long bytes) {
        return tryAcquire(share, bytes, 0);
    }

    /** @param eighthsLeftFree the part of the limit that the acquisition must leave to more important ones */
    boolean tryAcquire(Share share, long bytes, int eighthsLeftFree) {
        if (isLarge(bytes)) {
            return tryAcquireLarge(share, bytes);
        }
        long limitBytes = limitBytes();
        long capacityBytes = limitBytes - reservedFrom(share.holder, limitBytes);
        long freeBytes = capacityBytes - account.usedBytes();
        boolean isWithoutLogin = share.holder.kind() == Holder.Kind.NO_LOGIN;
        long heldBytes = isWithoutLogin ? 0 : holders.held(share.holder.name());
        // Behind a proxy, the rest of the connection's memory belongs to other holders.
        long ownBytes = share.holder.kind() == Holder.Kind.BROKER
                ? share.usedBytes.get()
                : Math.min(share.usedBytes.get(), heldBytes);
        boolean isFair = isWithoutLogin
                ? admitsWithoutLogin(share, bytes, limitBytes)
                : admits(
                        share.holder,
                        bytes,
                        heldBytes,
                        freeBytes,
                        capacityBytes,
                        Math.min(capacityBytes, limitBytes - limitBytes / 8 * eighthsLeftFree));
        // Check before adding, so that a hopeless attempt cannot make concurrent ones fail.
        if (isFair && hasCapacity(limitBytes, freeBytes - bytes, ownBytes, bytes)) {
            add(share, bytes);
            if (hasCapacity(limitBytes, capacityBytes - account.usedBytes(), ownBytes, bytes)) {
                if (isWithoutLogin && excessWithoutLogin() > 0) {
                    signalDemand();
                }
                return true;
            }
            add(share, -bytes);
        }
        if (isWithoutLogin && isFair) {
            // Logins must go on while the holders together have taken all that they may.
            demand.set(new Demand(
                    bytes + limitBytes / ADMINISTRATOR_DIVISOR - freeBytes,
                    holders.equalShare(share.holder.name(), capacityBytes - limitBytes / RESERVE_DIVISOR)));
            signalDemand();
        }
        if (!isWithoutLogin && (!isFair || freeBytes - bytes < limitBytes / LOW_WATERMARK_DIVISOR)) {
            shortage = true;
        }
        rejections.increment();
        return false;
    }

    private long reservedFrom(Holder holder, long limitBytes) {
        return reservesForEmptyShares
                ? 0
                : switch (holder.kind()) {
                    case APPLICATION -> limitBytes / RESERVE_DIVISOR;
                    case NO_LOGIN -> limitBytes / ADMINISTRATOR_DIVISOR;
                    case ADMINISTRATOR, BROKER -> 0;
                };
    }

    /** @param priorityBytes the part of {@code capacityBytes} that acquisitions of this priority may fill */
    private boolean admits(
            Holder holder, long bytes, long heldBytes, long freeBytes, long capacityBytes, long priorityBytes) {
        long priorityFreeBytes = freeBytes - (capacityBytes - priorityBytes);
        boolean fits = bytes <= priorityFreeBytes && holders.admits(holder.name(), bytes, priorityFreeBytes);
        long neededBytes = bytes + FairShares.headroom(heldBytes + bytes);
        boolean isShort = freeBytes < neededBytes + capacityBytes / ADMINISTRATOR_DIVISOR;
        if ((fits && !isShort) || onDemand == null || holder.kind() == Holder.Kind.BROKER) {
            return fits;
        }
        long fairShareBytes = holders.equalShare(holder.name(), priorityBytes);
        if (heldBytes + bytes > fairShareBytes && heldBytes > 0) {
            return fits;
        }
        if (isShort) {
            demand.set(new Demand(
                    neededBytes + capacityBytes / RESERVE_DIVISOR - freeBytes,
                    Math.max(fairShareBytes, heldBytes + bytes)));
            signalDemand();
        }
        // Another holder's writes can fill the part for long polls, which must not end this holder's reads.
        return holders.admits(holder.name(), bytes, freeBytes);
    }

    private boolean admitsWithoutLogin(Share share, long bytes, long limitBytes) {
        long totalBytes = withoutLoginBytes.get() + bytes;
        long allowanceBytes = limitBytes / WITHOUT_LOGIN_DIVISOR;
        long connectionBytes = share.withoutLoginBytes.get();
        if (totalBytes > 2 * allowanceBytes) {
            signalDemand();
            return false;
        }
        return totalBytes <= allowanceBytes || connectionBytes == 0 || connectionBytes + bytes <= LOGIN_BYTES;
    }

    /** What the calls without a login hold beyond their allowance. */
    long excessWithoutLogin() {
        return withoutLoginBytes.get() - limitBytes() / WITHOUT_LOGIN_DIVISOR;
    }

    private void signalDemand() {
        Runnable action = onDemand;
        if (action != null) {
            action.run();
        }
    }

    /** Returns and clears the latest demand. */
    @Nullable
    Demand pollDemand(boolean isLarge) {
        return (isLarge ? largeDemand : demand).getAndSet(null);
    }

    void countEviction() {
        evictions.increment();
    }

    private void add(Share share, long bytes) {
        account.add(bytes);
        share.usedBytes.addAndGet(bytes);
        attribute(share, bytes);
    }

    private void attribute(Share share, long bytes) {
        if (share.holder.kind() == Holder.Kind.NO_LOGIN) {
            addresses.add(share.holder.name(), bytes);
            withoutLoginBytes.addAndGet(bytes);
            share.withoutLoginBytes.addAndGet(bytes);
        } else {
            holders.add(share.holder.name(), bytes);
        }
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
                || share.holder.kind() == Holder.Kind.NO_LOGIN
                || !largeHolders.admits(share.holder.name(), bytes, maxBytes - used)
                || !largeAccount.tryAdd(bytes)) {
            if (share.holder.kind() != Holder.Kind.NO_LOGIN && largeHolders.held(share.holder.name()) == 0) {
                largeDemand.set(new Demand(Math.max(1, Math.min(used, used + bytes - maxBytes)), 0));
                signalDemand();
            }
            shortage = true;
            rejections.increment();
            return false;
        }
        largeBytes.addAndGet(bytes);
        share.largeBytes.addAndGet(bytes);
        largeHolders.add(share.holder.name(), bytes);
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
            largeHolders.add(share.holder.name(), -ofLarge);
        }
        add(share, ofLarge - totalBytes);
    }

    public long usedBytes() {
        return account.usedBytes() + largeBytes.get();
    }

    /** Whether a client that keeps its memory could block others. One large acquisition can block the next. */
    public boolean isScarce() {
        return largeBytes.get() > 0 || account.usedBytes() > limitBytes() / 3;
    }

    /** Makes what a request holds already count to another holder. */
    void transfer(Share from, Share to, long totalBytes, long ofLarge) {
        attribute(from, ofLarge - totalBytes);
        attribute(to, totalBytes - ofLarge);
        largeHolders.add(from.holder.name(), -ofLarge);
        largeHolders.add(to.holder.name(), ofLarge);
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

    /** @param eighthsLeftFree by the acquisitions of the lowest priority, which are the first to be rejected */
    LimitUsage usage(Limit limit, int eighthsLeftFree) {
        long limitBytes = limitBytes();
        Holding largest = holders.largest(limitBytes - limitBytes / 8 * eighthsLeftFree - account.usedBytes())
                .orLarger(largeHolders.largest(Long.MAX_VALUE))
                .orLarger(addresses.largest(limitBytes / WITHOUT_LOGIN_DIVISOR - withoutLoginBytes.get()));
        return new LimitUsage(
                limit, Math.min(limitBytes, usedBytes()), limitBytes, rejections.sum(), evictions.sum(), largest);
    }
}
