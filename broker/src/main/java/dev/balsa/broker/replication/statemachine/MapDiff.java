package dev.balsa.broker.replication.statemachine;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** Compares two versions of an immutable sorted map that share their unchanged values. */
public final class MapDiff {
    private MapDiff() {}

    /**
     * Returns the keys that were added, removed or mapped to another instance, in linear time. Both arguments must
     * use the natural key order.
     */
    @SuppressWarnings("ReferenceEquality") // A deep comparison would cost more than rewriting an equal value.
    public static <K extends Comparable<? super K>, V> List<K> changedKeys(
            NavigableMap<K, V> before, NavigableMap<K, V> after) {
        List<K> changed = new ArrayList<>();
        Iterator<Map.Entry<K, V>> older = before.entrySet().iterator();
        Map.Entry<K, V> old = next(older);
        for (Map.Entry<K, V> entry : after.entrySet()) {
            for (; old != null && old.getKey().compareTo(entry.getKey()) < 0; old = next(older)) {
                changed.add(old.getKey());
            }
            V previous = null;
            if (old != null && old.getKey().equals(entry.getKey())) {
                previous = old.getValue();
                old = next(older);
            }
            if (previous != entry.getValue()) {
                changed.add(entry.getKey());
            }
        }
        for (; old != null; old = next(older)) {
            changed.add(old.getKey());
        }
        return changed;
    }

    private static <T> @Nullable T next(Iterator<T> iterator) {
        return iterator.hasNext() ? iterator.next() : null;
    }
}
