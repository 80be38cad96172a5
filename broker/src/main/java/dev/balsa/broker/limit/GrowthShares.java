package dev.balsa.broker.limit;

import java.util.Map;
import java.util.TreeMap;

/**
 * The {@linkplain FairShares fair shares} of state that does not record its holders. It attributes the growth that it
 * has seen, and assumes that state which disappears belonged to all holders in proportion. The rest of the state is
 * <em>inherited</em>: older than this object, or admitted by another broker. That counts against every holder with more
 * than an eighth of the free room, so a restart or a failover gives no holder three quarters of it. Thread-safe.
 */
public final class GrowthShares {
    /** A holder is small while this many times its amount stays free. */
    private static final int FREE_PER_SMALL = 8;

    private static final int FREE_PER_OVERDRAFT = 32;

    /** Includes {@link FairShares#ANONYMOUS}, whose growth counts against no holder. Sorted, so that sums repeat. */
    private final Map<String, Double> grown = new TreeMap<>();

    private double attributed;
    private long observed;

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

    /** Attributes growth. */
    public synchronized void add(String holder, long amount) {
        if (amount > 0) {
            grown.merge(holder, (double) amount, Double::sum);
            attributed += amount;
        }
    }

    /** Takes back what the holder has removed, as far as it has grown, and returns that amount. */
    public synchronized long release(String holder, long amount) {
        double own = grown.getOrDefault(holder, 0.0);
        double released = Math.min(own, (double) amount);
        grown.compute(holder, (_, _) -> own > released ? own - released : null);
        attributed = grown.isEmpty() ? 0 : attributed - released;
        return (long) released;
    }

    /** Scales all holders down, after the state has lost parts whose holders are unknown. */
    public synchronized void shrink(long before, long after) {
        if (after < before && before > 0) {
            double factor = (double) Math.max(0, after) / before;
            grown.replaceAll((_, amount) -> amount * factor);
            grown.values().removeIf(amount -> amount < 0.5);
            attributed = 0;
            for (double amount : grown.values()) {
                attributed += amount;
            }
        }
    }

    /** Notes the size of a state whose changes are passed to {@link #change}, since it may have shrunk otherwise. */
    public synchronized void observe(long used) {
        shrink(observed, used);
        observed = used;
    }

    /** Notes that a request of the holder has changed the size of the state. */
    public synchronized void change(String holder, long before, long after) {
        observe(before);
        if (after > before) {
            add(holder, after - before);
        } else if (after < before) {
            // Expiry and administrators remove the state of others.
            shrink(before - (holder.equals(FairShares.ANONYMOUS) ? 0 : release(holder, before - after)), after);
        }
        observed = after;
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
        return Math.min(used, Math.round(grown.getOrDefault(holder, 0.0)));
    }

    private long inherited(long used) {
        return Math.max(0, used - Math.round(attributed));
    }
}
