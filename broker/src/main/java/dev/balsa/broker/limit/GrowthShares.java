package dev.balsa.broker.limit;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The {@linkplain FairShares fair shares} of stored state. Its user attributes the growth that it sees, and releases
 * what is removed from the holder that it was attributed to. The rest of the state is <em>inherited</em>: older than
 * this object, or admitted by another broker. That counts against every holder with more than an eighth of the free
 * room, so a restart or a failover gives no holder three quarters of it. Thread-safe.
 */
public final class GrowthShares {
    /** A holder is small while this many times its amount stays free. */
    private static final int FREE_PER_SMALL = 8;

    private static final int FREE_PER_OVERDRAFT = 32;

    /** Includes {@link FairShares#ANONYMOUS}, whose growth counts against no holder. */
    private final Map<String, Long> grown = new LinkedHashMap<>();

    private long attributed;

    /** Whether the holder may add this amount to a state of size {@code used}, whose limit is {@code max}. */
    public boolean admits(String holder, long amount, long used, long max) {
        long free = max - used - amount;
        if (holder.equals(FairShares.ANONYMOUS) || FairShares.headroom(used + amount) <= free) {
            return true;
        }
        synchronized (this) {
            return FairShares.headroom(charged(held(holder, used) + amount, inherited(used), free)) <= free;
        }
    }

    /**
     * For a limit that others can exceed, because their established use goes on: whether the holder has so little that
     * it may grow all the same. The state never reaches twice the limit in this way.
     */
    public synchronized boolean admitsOverdraft(String holder, long amount, long used, long max) {
        return !holder.equals(FairShares.ANONYMOUS)
                && held(holder, used) + amount <= (max - used / 2) / (FREE_PER_OVERDRAFT / 2);
    }

    /** Attributes growth, or releases it if the amount is negative. */
    public synchronized void add(String holder, long amount) {
        if (amount != 0) {
            grown.merge(holder, amount, (own, more) -> own + more == 0 ? null : own + more);
            attributed += amount;
        }
    }

    /** Returns the largest holder, without the inherited state. Visits every holder. */
    public synchronized Holding largest(long used, long max) {
        Holding largest = Holding.NONE;
        for (String holder : grown.keySet()) {
            long own = held(holder, used);
            if (own > largest.used() && !holder.equals(FairShares.ANONYMOUS)) {
                // The warning must come before the inherited state counts.
                long charged = charged(own, inherited(used), (max - used) / 2);
                largest = new Holding(holder, own, FairShares.isNearShare(charged, max - used));
            }
        }
        return largest;
    }

    /** What counts against a holder of the amount {@code own}, given the state whose holders are unknown. */
    public static long charged(long own, long inherited, long free) {
        return own > free / FREE_PER_SMALL ? own + inherited : own;
    }

    private long held(String holder, long used) {
        return Math.min(used, grown.getOrDefault(holder, 0L));
    }

    private long inherited(long used) {
        return Math.max(0, used - attributed);
    }
}
