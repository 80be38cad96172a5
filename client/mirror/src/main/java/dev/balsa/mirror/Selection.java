package dev.balsa.mirror;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Selects topics or groups by patterns that match whole names.
 *
 * @param included empty for all
 */
public record Selection(List<Pattern> included, List<Pattern> excluded) {
    public static final Selection ALL = new Selection(List.of(), List.of());

    boolean contains(String name) {
        return (included.isEmpty() || matches(included, name)) && !matches(excluded, name);
    }

    private static boolean matches(List<Pattern> patterns, String name) {
        return patterns.stream().anyMatch(pattern -> pattern.matcher(name).matches());
    }
}
