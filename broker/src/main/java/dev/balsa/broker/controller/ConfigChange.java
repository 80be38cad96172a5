package dev.balsa.broker.controller;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A change of one option (KIP-339).
 *
 * @param value ignored by {@link Operation#DELETE}
 */
public record ConfigChange(String name, Operation operation, String value) {
    public enum Operation {
        SET,
        /** Resets the option to its default. */
        DELETE,
        /** Adds elements to a list, or to its default. */
        APPEND,
        SUBTRACT
    }

    /** The changes are sorted, so that the same request always fails with the same error. */
    public static List<ConfigChange> of(Map<String, String> set, List<String> reset) {
        List<ConfigChange> changes = new ArrayList<>();
        new TreeMap<>(set).forEach((name, value) -> changes.add(new ConfigChange(name, Operation.SET, value)));
        new TreeSet<>(reset).forEach(name -> changes.add(new ConfigChange(name, Operation.DELETE, "")));
        return changes;
    }
}
