package dev.balsa.broker.api.access;

import dev.balsa.broker.error.Failure;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the allowed items of a request whose items succeed or fail independently. A list of denials has one element
 * per item.
 */
public final class Denials {
    private Denials() {}

    /** @param denial returns null for an item that is allowed */
    public static <Q> List<Optional<Failure>> of(List<Q> items, Function<Q, @Nullable Failure> denial) {
        return items.stream()
                .map(item -> Optional.ofNullable(denial.apply(item)))
                .toList();
    }

    public static <Q> List<Q> allowed(List<Q> items, List<Optional<Failure>> denials) {
        return IntStream.range(0, items.size())
                .filter(index -> denials.get(index).isEmpty())
                .mapToObj(items::get)
                .toList();
    }

    /** Returns one result per item, given those of the allowed items. */
    public static <T> List<T> merge(List<Optional<Failure>> denials, List<T> results, Function<Failure, T> failed) {
        return mergeIndexed(denials, results, (_, denial) -> failed.apply(denial));
    }

    public static <T> List<T> mergeIndexed(
            List<Optional<Failure>> denials, List<T> results, BiFunction<Integer, Failure, T> failed) {
        Iterator<T> served = results.iterator();
        List<T> merged = new ArrayList<>(denials.size());
        for (Optional<Failure> denial : denials) {
            merged.add(denial.isPresent() ? failed.apply(merged.size(), denial.get()) : served.next());
        }
        return merged;
    }
}
