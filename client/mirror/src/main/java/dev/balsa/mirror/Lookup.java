package dev.balsa.mirror;

import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The results of a request whose keys fail independently. Both maps are mutable.
 *
 * @param <K> what was looked up
 * @param <V> the result for one key
 */
public record Lookup<K extends Comparable<K>, V>(SortedMap<K, V> values, SortedMap<K, MirrorException> errors) {
    public Lookup() {
        this(new TreeMap<>(), new TreeMap<>());
    }

    /** @throws MirrorException if the key has no value */
    V get(K key) {
        V value = values.get(key);
        if (value == null) {
            throw errors.getOrDefault(key, MirrorException.unavailable(key + " was not found"));
        }
        return value;
    }

    /** @throws MirrorException if any key has failed */
    SortedMap<K, V> all() {
        if (!errors.isEmpty()) {
            var first = errors.firstEntry();
            throw new MirrorException(
                    first.getValue().kind(),
                    first.getKey() + ": " + first.getValue().getMessage());
        }
        return values;
    }
}
