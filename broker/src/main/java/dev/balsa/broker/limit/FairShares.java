package dev.balsa.broker.limit;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * What each principal holds of one budget. A principal may take more only while a third of what it then holds stays
 * free: one gets at most three quarters, and n greedy ones leave 1/(3n+1). Nothing is set aside for an idle principal.
 * Clients without credentials cannot be told apart, so they may use the whole budget. Thread-safe.
 */
public final class FairShares {
    /** The holder of memory that no principal is limited by. */
    public static final String ANONYMOUS = "User:ANONYMOUS";

    private static final int HELD_PER_FREE = 3;

    private final ConcurrentMap<String, Long> heldBytes = new ConcurrentHashMap<>();

    /** @param freeBytes of the budget, before the acquisition */
    public boolean admits(String principal, long bytes, long freeBytes) {
        if (principal.equals(ANONYMOUS)) {
            return true;
        }
        long held = heldBytes.getOrDefault(principal, 0L);
        return held == 0 || (held + bytes) / HELD_PER_FREE <= freeBytes - bytes;
    }

    /** Releases if negative. */
    public void add(String principal, long bytes) {
        if (bytes != 0 && !principal.equals(ANONYMOUS)) {
            heldBytes.merge(principal, bytes, (held, more) -> held + more == 0 ? null : held + more);
        }
    }
}
