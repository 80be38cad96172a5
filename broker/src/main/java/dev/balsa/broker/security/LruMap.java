package dev.balsa.broker.security;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/** A bounded map that evicts the entry that was least recently read or written. Thread-safe. */
final class LruMap<K, V> {
    private final int maxEntries;
    private final SequencedMap<K, V> entries = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

    LruMap(int maxEntries) {
        this.maxEntries = maxEntries;
    }

    synchronized @Nullable V get(K key) {
        return entries.get(key);
    }

    synchronized void put(K key, V value) {
        entries.put(key, value);
        if (entries.size() > maxEntries) {
            entries.pollFirstEntry();
        }
    }

    synchronized void remove(K key) {
        entries.remove(key);
    }
}
