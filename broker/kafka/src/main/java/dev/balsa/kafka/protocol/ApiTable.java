package dev.balsa.kafka.protocol;

import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The APIs that a listener serves, in the order of their keys. Immutable. */
public final class ApiTable {
    private final SortedMap<Short, ApiHandler<?>> byKey = new TreeMap<>();

    public ApiTable(Collection<ApiHandler<?>> handlers) {
        for (ApiHandler<?> handler : handlers) {
            if (byKey.put(handler.key().id, handler) != null) {
                throw new IllegalArgumentException(handler.key() + " has two handlers");
            }
        }
    }

    public @Nullable ApiHandler<?> find(short key) {
        return byKey.get(key);
    }

    public List<ApiHandler<?>> all() {
        return List.copyOf(byKey.values());
    }
}
