package dev.balsa.broker.config;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An option of a topic, a group or a broker, under Kafka's name.
 *
 * @param defaultText null if there is no default
 * @param doc the description for users
 */
public record OptionDefinition(
        String name, ValueType type, @Nullable String defaultText, String doc) {
    /** Begins the description of an option that is only stored and read back. */
    static final String NO_EFFECT = "No effect: ";

    public boolean hasEffect() {
        return !doc.startsWith(NO_EFFECT);
    }

    static SortedMap<String, OptionDefinition> byName(Stream<OptionDefinition> options) {
        SortedMap<String, OptionDefinition> byName = new TreeMap<>();
        options.forEach(option -> byName.put(option.name, option));
        return Collections.unmodifiableSortedMap(byName);
    }
}
