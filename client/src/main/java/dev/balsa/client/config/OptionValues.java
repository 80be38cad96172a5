package dev.balsa.client.config;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** A validated configuration with defaults applied. */
public final class OptionValues {
    private final Map<String, Object> values;
    private final Set<String> set;
    private final Map<String, Object> originals;
    private final Map<String, String> warnings;
    private final Set<String> readByPlugins = ConcurrentHashMap.newKeySet();

    /** @param warnings by option name */
    OptionValues(
            Map<String, Object> values, List<String> set, Map<String, Object> originals, Map<String, String> warnings) {
        this.values = Map.copyOf(values);
        this.set = Set.copyOf(set);
        this.originals = originals;
        this.warnings = warnings;
    }

    /** Returns the options as given, to configure a plugin. Those that a plugin looks up cause no warning. */
    public Map<String, Object> originals() {
        return new AbstractMap<>() {
            @Override
            public @Nullable Object get(Object name) {
                readByPlugins.add(String.valueOf(name));
                return originals.get(name);
            }

            @Override
            public Set<Map.Entry<String, Object>> entrySet() {
                return Collections.unmodifiableMap(originals).entrySet();
            }
        };
    }

    /** Returns whether the option was set explicitly. */
    public boolean isSet(String name) {
        return set.contains(name);
    }

    /** Returns whether a text option is not empty. */
    public boolean has(String name) {
        return !text(name).isEmpty();
    }

    /** @throws ConfigException if several of these text options are not empty */
    public void requireAtMostOne(String... names) {
        List<String> given = Stream.of(names).filter(this::has).toList();
        if (given.size() > 1) {
            throw new ConfigException("options " + String.join(" and ", given) + " conflict; set only one");
        }
    }

    /** Returns warnings about ignored keys, with suggestions for likely typos. */
    public List<String> warnings() {
        return warnings.entrySet().stream()
                .filter(warning -> !readByPlugins.contains(warning.getKey()))
                .map(Map.Entry::getValue)
                .toList();
    }

    /** Call after the plugins have been configured. */
    public void logWarnings(Logger log) {
        warnings().forEach(log::warn);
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
