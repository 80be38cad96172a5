package dev.balsa.client.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;

/** A validated configuration with defaults applied. */
public final class OptionValues {
    private final Map<String, Object> values;
    private final Set<String> set;
    private final List<String> warnings;

    OptionValues(Map<String, Object> values, List<String> set, List<String> warnings) {
        this.values = Map.copyOf(values);
        this.set = Set.copyOf(set);
        this.warnings = List.copyOf(warnings);
    }

    /** Returns whether the option was set explicitly. */
    public boolean isSet(String name) {
        return set.contains(name);
    }

    /** Returns warnings about ignored keys, with suggestions for likely typos. */
    public List<String> warnings() {
        return warnings;
    }

    public void logWarnings(Logger log) {
        warnings.forEach(log::warn);
    }

    public int intValue(String name) {
        return Math.toIntExact(longValue(name));
    }

    public long longValue(String name) {
        return (Long) value(name);
    }

    public boolean flag(String name) {
        return (Boolean) value(name);
    }

    public String text(String name) {
        return (String) value(name);
    }

    @SuppressWarnings("unchecked") // A list option is always parsed into a list of strings.
    public List<String> list(String name) {
        return (List<String>) value(name);
    }

    public <T> Optional<T> instance(String name, Class<T> of) {
        return Optional.ofNullable(values.get(name)).map(of::cast);
    }

    private Object value(String name) {
        Object value = values.get(name);
        if (value == null) {
            throw new IllegalStateException("option " + name + " has no value");
        }
        return value;
    }
}
