package dev.balsa.broker.partition.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The changes to one kind of saved state.
 *
 * @param written new or updated values
 * @param removed the keys of removed values
 */
public record RowChanges<T>(List<T> written, List<Long> removed) {
    public RowChanges {
        written = List.copyOf(written);
        removed = List.copyOf(removed);
    }

    public static <T> RowChanges<T> of(List<T> written) {
        return new RowChanges<>(written, List.of());
    }

    /** Looks up the current value of each changed key, and clears the keys. */
    static <T> RowChanges<T> take(Set<Long> changedKeys, Function<Long, @Nullable T> current) {
        List<T> written = new ArrayList<>();
        List<Long> removed = new ArrayList<>();
        for (Long key : changedKeys) {
            T value = current.apply(key);
            if (value == null) {
                removed.add(key);
            } else {
                written.add(value);
            }
        }
        changedKeys.clear();
        return new RowChanges<>(written, removed);
    }
}
