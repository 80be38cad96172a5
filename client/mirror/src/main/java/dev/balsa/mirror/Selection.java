package dev.balsa.mirror;

import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Selects topics, groups or settings by patterns that match whole names.
 *
 * @param included empty for all
 */
public record Selection(List<Pattern> included, List<Pattern> excluded) {
    public static final Selection ALL = new Selection(List.of(), List.of());

    boolean contains(String name) {
        return (included.isEmpty() || matches(included, name)) && !matches(excluded, name);
    }

    /** Returns the included patterns that match none of these names. */
    List<String> unmatched(Collection<String> names) {
        return included.stream()
                .filter(pattern -> names.stream().noneMatch(pattern.asMatchPredicate()))
                .map(Pattern::pattern)
                .toList();
    }

    private static boolean matches(List<Pattern> patterns, String name) {
        return patterns.stream().anyMatch(pattern -> pattern.matcher(name).matches());
    }
}
