package dev.balsa.broker.metadata;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** The value of {@code cleanup.policy}. With neither flag, records are kept forever. */
public record CleanupPolicy(boolean deletes, boolean compacts) {
    static final CleanupPolicy DEFAULT = new CleanupPolicy(true, false);

    /** The canonical values, indexed by {@link #code}. */
    static final List<String> VALUES = List.of("", "delete", "compact", "compact,delete");

    static CleanupPolicy ofCode(long code) {
        return new CleanupPolicy((code & 1) != 0, (code & 2) != 0);
    }

    int code() {
        return (deletes ? 1 : 0) | (compacts ? 2 : 0);
    }

    /** Sorts a comma-separated list and removes its repeats. */
    static String canonical(String text) {
        return Arrays.stream(text.split(",", -1))
                .map(String::strip)
                .distinct()
                .sorted()
                .collect(Collectors.joining(","));
    }
}
