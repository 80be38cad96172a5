package dev.balsa.client.config;

import java.util.Locale;
import java.util.Set;

/**
 * A Kafka client option that Balsa does not support. It is ignored unless that would change the data or its
 * confidentiality, in which case it is rejected.
 *
 * @param name the option name, or a prefix ending in a dot
 * @param harmless lower-case values that are accepted silently
 * @param rejected whether any other value is an error rather than a warning
 * @param explanation describes Balsa's behavior
 */
public record UnsupportedOption(String name, Set<String> harmless, boolean rejected, String explanation) {
    public UnsupportedOption {
        harmless = Set.copyOf(harmless);
    }

    /** An option that is ignored with a warning. */
    public static UnsupportedOption ignored(String name, String explanation) {
        return new UnsupportedOption(name, Set.of(), false, explanation);
    }

    /** An option that is rejected unless it has one of the given values. */
    public static UnsupportedOption rejected(String name, Set<String> harmless, String explanation) {
        return new UnsupportedOption(name, harmless, true, explanation);
    }

    boolean matches(String key) {
        return name.endsWith(".") ? key.startsWith(name) : key.equals(name);
    }

    boolean isHarmless(Object value) {
        return harmless.contains(String.valueOf(value).strip().toLowerCase(Locale.ROOT));
    }
}
