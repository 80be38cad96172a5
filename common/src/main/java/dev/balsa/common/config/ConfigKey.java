package dev.balsa.common.config;

import org.jspecify.annotations.Nullable;

/**
 * The definition of one configuration option.
 *
 * @param defaultText the unparsed default value; null if there is none
 * @param required whether a configuration without this option is invalid
 * @param doc the description shown to users, including the unit
 */
public record ConfigKey<T>(
        String name, ConfigType<T> type, @Nullable String defaultText, boolean required, String doc) {
    /** Defines an option that may be omitted. */
    public ConfigKey(String name, ConfigType<T> type, @Nullable String defaultText, String doc) {
        this(name, type, defaultText, false, doc);
    }

    /** Describes the valid values. */
    public String range() {
        return type.range();
    }

    /** @throws IllegalArgumentException naming the option, the problem and the valid values */
    public T parse(Object value) {
        try {
            return type.parser().apply(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(name + ": " + e.getMessage() + "; allowed: " + range(), e);
        }
    }
}
