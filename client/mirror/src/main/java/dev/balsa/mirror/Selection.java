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

    /** Only a principal that may describe every resource of a type learns that none has this name. */
    static final String PROBED_NAME = "0-balsa-mirror-probe";

    boolean contains(String name) {
        return (included.isEmpty() || matches(included, name)) && !matches(excluded, name);
    }

    /** Returns whether it selects arbitrary names, rather than only certain names or prefixes. */
    boolean containsAnyName() {
        boolean excludesAll = matches(excluded, PROBED_NAME) && matches(excluded, "z");
        return (included.isEmpty() || matches(included, PROBED_NAME)) && !excludesAll;
    }

    /** Returns the included patterns that match none of these names, except those that are also excluded. */
    List<String> unmatched(Collection<String> names) {
        return included.stream()
                .filter(pattern -> names.stream().noneMatch(pattern.asMatchPredicate()))
                .map(Pattern::pattern)
                .filter(pattern -> !matches(excluded, pattern))
                .toList();
    }

    private static boolean matches(List<Pattern> patterns, String name) {
        return patterns.stream().anyMatch(pattern -> pattern.matcher(name).matches());
    }
}
