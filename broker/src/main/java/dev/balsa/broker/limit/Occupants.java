package dev.balsa.broker.limit;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;

/**
 * The holders of a resource that is counted, and that the broker can take back at once, such as connections. One holder
 * may use all of it, and gives up one unit for each that a smaller holder needs. Not thread-safe.
 *
 * @param <T> one unit
 */
public final class Occupants<T> {
    private final Map<T, String> holders = new HashMap<>();
    private final Map<String, SequencedSet<T>> byHolder = new LinkedHashMap<>();

    /** Adds a unit, or moves it to another holder. */
    public void put(T unit, String holder) {
        remove(unit);
        holders.put(unit, holder);
        byHolder.computeIfAbsent(holder, _ -> new LinkedHashSet<>()).add(unit);
    }

    /** Returns whether the unit was present. */
    public boolean remove(T unit) {
        String holder = holders.remove(unit);
        if (holder != null) {
            byHolder.computeIfPresent(holder, (_, units) -> units.remove(unit) && units.isEmpty() ? null : units);
        }
        return holder != null;
    }

    public boolean contains(T unit) {
        return holders.containsKey(unit);
    }

    public int size() {
        return holders.size();
    }

    /** A view of the holder's units, oldest first. */
    public SequencedSet<T> of(String holder) {
        return byHolder.getOrDefault(holder, new LinkedHashSet<>());
    }

    /** A view of the largest holder's units, oldest first. Visits every holder. */
    public SequencedSet<T> ofLargest() {
        return of(largest().holder());
    }

    /**
     * Returns the units of which one must make room for this holder, oldest first. Empty if the holder has its fair
     * share, that is, if the exchange would leave it with more than the largest holder.
     */
    public SequencedSet<T> displacedBy(String holder) {
        SequencedSet<T> units = ofLargest();
        return units.size() > of(holder).size() + 1 ? units : new LinkedHashSet<>();
    }

    /** The use of the whole resource tells whether it is short, so the result is never near its share. */
    public Holding largest() {
        Holding largest = Holding.NONE;
        for (Map.Entry<String, SequencedSet<T>> entry : byHolder.entrySet()) {
            if (entry.getValue().size() > largest.used()) {
                largest = new Holding(entry.getKey(), entry.getValue().size(), false);
            }
        }
        return largest;
    }
}
