package dev.balsa.client.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.Suggestion;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The option definitions of one client type, in documentation order. */
public final class OptionTable {
    private final Map<String, ConfigKey<?>> options = new LinkedHashMap<>();
    private final List<UnsupportedOption> unsupported;

    public OptionTable(List<ConfigKey<?>> options) {
        this(options, List.of());
    }

    /** @param unsupported Kafka options that are recognized but not implemented */
    public OptionTable(List<ConfigKey<?>> options, List<UnsupportedOption> unsupported) {
        this.unsupported = List.copyOf(unsupported);
        for (ConfigKey<?> option : options) {
            if (this.options.put(option.name(), option) != null) {
                throw new IllegalArgumentException("option " + option.name() + " is defined twice");
            }
        }
    }

    /** Returns a table that also has the {@link SecurityOptions}. */
    public OptionTable withSecurity() {
        return new OptionTable(
                Stream.concat(options.values().stream(), SecurityOptions.KEYS.stream())
                        .toList(),
                unsupported);
    }

    public List<ConfigKey<?>> options() {
        return List.copyOf(options.values());
    }

    /**
     * Validates a configuration and applies defaults. Unknown keys only produce warnings, so that files written for
     * other clients work; see {@link UnsupportedOption} and {@link SecurityRules} for the exceptions.
     *
     * @throws ConfigException naming the option, its value and the valid values
     */
    public OptionValues read(Map<?, ?> given) {
        Map<String, Object> values = new LinkedHashMap<>();
        Map<String, String> warnings = new LinkedHashMap<>();
        Map<String, Object> originals = withDefaults(given);
        originals.forEach((name, value) -> {
            ConfigKey<?> option = options.get(name);
            if (option == null) {
                handleUnknown(name, value, warnings);
            } else if (value != null) {
                values.put(name, parse(option, value, warnings));
            } else if (option.defaultText() != null) {
                throw new ConfigException("option " + name + " is null; leave it out to get its default");
            }
        });
        if (options.containsKey(SecurityOptions.SECURITY_PROTOCOL)) {
            SecurityRules.check(originals, SecurityOptions.NAMES);
        }
        List<String> set = List.copyOf(values.keySet());
        for (ConfigKey<?> option : options.values()) {
            applyDefault(option, values);
        }
        return new OptionValues(values, set, originals, warnings);
    }

    /** Includes the defaults of a {@link Properties}, which its map view omits. */
    private static Map<String, Object> withDefaults(Map<?, ?> given) {
        Map<String, Object> all = new LinkedHashMap<>();
        if (given instanceof Properties properties) {
            properties.stringPropertyNames().forEach(name -> all.put(name, properties.getProperty(name)));
        }
        given.forEach((key, value) -> all.put(String.valueOf(key), value));
        return all;
    }

    private static void applyDefault(ConfigKey<?> option, Map<String, Object> values) {
        if (values.containsKey(option.name())) {
            return;
        }
        String defaultValue = option.defaultText();
        if (defaultValue != null) {
            values.put(option.name(), parse(option, defaultValue, new LinkedHashMap<>()));
        } else if (option.required()) {
            throw new ConfigException("option " + option.name() + " is missing: " + option.doc());
        }
    }

    private static Object parse(ConfigKey<?> option, Object value, Map<String, String> warnings) {
        Object parsed;
        try {
            parsed = option.parse(value);
        } catch (IllegalArgumentException e) {
            throw new ConfigException("option " + e.getMessage());
        }
        if (!(parsed instanceof List<?> list)) {
            return parsed;
        }
        Set<Object> distinct = new LinkedHashSet<>();
        for (Object item : list) {
            if (!distinct.add(item)) {
                warnings.put(option.name(), "option " + option.name() + " names " + item + " twice");
            }
        }
        return List.copyOf(distinct);
    }

    private void handleUnknown(String name, @Nullable Object value, Map<String, String> warnings) {
        for (UnsupportedOption option : unsupported) {
            if (option.matches(name)) {
                if (value != null && option.isHarmless(value)) {
                    return;
                } else if (option.rejected()) {
                    throw ConfigException.value(name, value, option.explanation());
                }
                warnings.put(name, "option " + name + " has no effect: " + option.explanation());
                return;
            }
        }
        if (options.containsKey(SecurityOptions.SECURITY_PROTOCOL) && SecurityRules.isSecurityOption(name)) {
            // SecurityRules.check rejects it unless it is harmless.
            return;
        }
        warnings.put(
                name,
                "option " + name + " is unknown and ignored"
                        + Suggestion.closest(name, options.keySet())
                                .map(known -> "; did you mean " + known + "?")
                                .orElse(""));
    }
}
