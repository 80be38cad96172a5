package dev.balsa.broker.limit;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ObjLongConsumer;

/**
 * What each holder has of one part of a state. Passes every change on to the {@link GrowthShares} of the whole. To
 * bound its heap, it releases small holders when there are too many, whose state then counts as inherited. Not
 * thread-safe.
 */
public final class Tally {
    private final ObjLongConsumer<String> whole;
    private final int maxHolders;

    /** The holder that has not grown for the longest time comes first. */
    private final LinkedHashMap<String, Long> held = LinkedHashMap.newLinkedHashMap(1);

    private long total;

    public Tally(ObjLongConsumer<String> whole, int maxHolders) {
        this.whole = whole;
        this.maxHolders = maxHolders;
    }

    public boolean isEmpty() {
        return held.isEmpty();
    }

    /** Releases if the amount is negative, but no more than the holder has. */
    public void add(String holder, long amount) {
        long own = held.getOrDefault(holder, 0L);
        long change = Math.max(amount, -own);
        if (change == 0) {
            return;
        }
        total += change;
        whole.accept(holder, change);
        if (own + change == 0) {
            held.remove(holder);
        } else if (change < 0) {
            held.put(holder, own + change);
        } else {
            held.putLast(holder, own + change);
            releaseSmallHolder();
        }
    }

    /** At most half of the holders have twice the average, so this takes constant time on average. */
    private void releaseSmallHolder() {
        while (held.size() > maxHolders) {
            Map.Entry<String, Long> first = held.firstEntry();
            if (first.getValue() > 2 * total / maxHolders) {
                held.putLast(first.getKey(), first.getValue());
            } else {
                add(first.getKey(), -first.getValue());
            }
        }
    }

    /** Releases what exceeds this total. */
    public void shrinkTo(long remaining) {
        while (total > remaining) {
            add(held.firstEntry().getKey(), remaining - total);
        }
    }
}
