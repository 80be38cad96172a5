package dev.balsa.common.config;

import dev.balsa.common.net.Urls;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The definition of one option of a client, a broker, a topic or a group.
 *
 * @param defaultText the unparsed default value; null if there is none
 * @param required whether a configuration without this option is invalid
 * @param doc the description shown to users, including the unit
 */
public record ConfigKey<T>(
        String name, ConfigType<T> type, @Nullable String defaultText, boolean required, String doc) {
    /** Begins the description of an option that is only stored and read back. */
    public static final String NO_EFFECT = "No effect: ";

    /** Defines an option that may be omitted. */
    public ConfigKey(String name, ConfigType<T> type, @Nullable String defaultText, String doc) {
        this(name, type, defaultText, false, doc);
    }

    public boolean hasEffect() {
        return !doc.startsWith(NO_EFFECT);
    }

    /** Describes the valid values. */
    public String range() {
        return type.range();
    }

    /** Indexes options by their names. A later option replaces an earlier one of the same name. */
    public static SortedMap<String, ConfigKey<?>> byName(Stream<? extends ConfigKey<?>> keys) {
        SortedMap<String, ConfigKey<?>> byName = new TreeMap<>();
        keys.forEach(key -> byName.put(key.name(), key));
        return Collections.unmodifiableSortedMap(byName);
    }

    /** @throws IllegalArgumentException naming the option, the problem and the valid values */
    public T parse(Object value) {
        try {
            return type.parser().apply(value);
        } catch (IllegalArgumentException e) {
            // Without the cause, whose message is not redacted.
            throw new IllegalArgumentException(
                    name + ": " + Urls.redact(String.valueOf(e.getMessage())) + "; allowed: " + range());
        }
    }
}
