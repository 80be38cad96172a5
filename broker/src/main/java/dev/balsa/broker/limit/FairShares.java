package dev.balsa.broker.limit;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * What each holder has of one budget. A holder may take more only while a third of what it then holds stays free: one
 * gets at most three quarters, and n greedy ones leave 1/(3n+1). Nothing is set aside for an idle holder. Thread-safe.
 */
public final class FairShares {
    /** Stands for use that cannot be attributed, and that no share limits. */
    public static final String ANONYMOUS = "User:ANONYMOUS";

    private static final int HELD_PER_FREE = 3;

    private final ConcurrentMap<String, Long> held = new ConcurrentHashMap<>();

    /** @param free what the budget has left, before the acquisition */
    public boolean admits(String holder, long amount, long free) {
        long own = held(holder);
        return own == 0 || headroom(own + amount) <= free - amount;
    }

    /** What must stay free beside a holder of this amount. */
    public static long headroom(long amount) {
        return amount / HELD_PER_FREE;
    }

    /** Releases if negative. */
    public void add(String holder, long amount) {
        if (amount != 0 && !holder.equals(ANONYMOUS)) {
            held.merge(holder, amount, (own, more) -> own + more == 0 ? null : own + more);
        }
    }

    public long held(String holder) {
        return held.getOrDefault(holder, 0L);
    }

    /** The number of holders that have anything. */
    public int holders() {
        return held.size();
    }

    /** What each would have if this holder and all present ones took as much as they may. */
    public long equalShare(String holder, long capacity) {
        int count = held.size() + (held.containsKey(holder) ? 0 : 1);
        return capacity / (HELD_PER_FREE * (long) count + 1) * HELD_PER_FREE;
    }

    /**
     * Visits every holder.
     *
     * @param free what the budget has left
     */
    public Holding largest(long free) {
        String name = "";
        long most = 0;
        for (Map.Entry<String, Long> entry : held.entrySet()) {
            if (entry.getValue() > most) {
                name = entry.getKey();
                most = entry.getValue();
            }
        }
        return most == 0 ? Holding.NONE : new Holding(name, most, isNearShare(most, free));
    }

    /** See {@link Holding#isNearShare}. */
    public static boolean isNearShare(long held, long free) {
        // It may have three quarters of its own part and the free one. 80 % of that is reached at a ratio of 3 to 2.
        return held / 3.0 >= free / 2.0;
    }
}
