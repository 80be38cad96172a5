package dev.balsa.mirror;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Keeps messages short, however many partitions they concern. */
final class Texts {
    private static final int MAX_NAMED = 5;

    private Texts() {}

    /** Names the first few items, and counts the rest. */
    static String some(Collection<?> items) {
        String named = items.stream().limit(MAX_NAMED).map(String::valueOf).collect(Collectors.joining(", "));
        return items.size() > MAX_NAMED ? named + " and " + (items.size() - MAX_NAMED) + " more" : named;
    }

    /** Returns one line for each distinct cause, with the subjects that it concerns. */
    static List<String> byCause(Map<?, String> causes) {
        Map<String, List<Object>> subjects = new LinkedHashMap<>();
        causes.forEach((subject, cause) ->
                subjects.computeIfAbsent(cause, _ -> new ArrayList<>()).add(subject));
        return subjects.entrySet().stream()
                .map(each -> some(each.getValue()) + ": " + each.getKey())
                .toList();
    }

    /** Returns one line for each error. */
    static List<String> errors(String prefix, Map<?, MirrorException> errors) {
        return errors.entrySet().stream()
                .map(each -> prefix + each.getKey() + ": " + each.getValue().getMessage())
                .toList();
    }
}
