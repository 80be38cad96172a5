package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.Suggestion;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads a configuration in layers: defaults, then the file, then {@code BALSA_*} variables, then overrides. Strict: an
 * option that does not exist or a value out of range is an error, and all errors are reported together.
 */
public final class ConfigReader {
    private final OptionCatalog catalog;
    private final Map<String, ConfigKey<?>> keys = new LinkedHashMap<>();
    private final BrokerConfig.Builder values = new BrokerConfig.Builder();
    private final List<String> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    public ConfigReader(OptionCatalog catalog) {
        this.catalog = catalog;
        for (ConfigKey<?> key : catalog.file()) {
            keys.put(key.name(), key);
            values.set(key, Objects.requireNonNull(key.defaultText()), ConfigSource.DEFAULT);
        }
    }

    /** Loads a UTF-8 Java properties file. */
    public ConfigReader file(Path path) {
        Properties properties = new Properties() {
            private static final long serialVersionUID = 1L;

            @Override
            public synchronized Object put(Object key, Object value) {
                if (containsKey(key)) {
                    problems.add(path + ": " + key + " is set twice; remove one of them");
                }
                return super.put(key, value);
            }
        };
        try (Reader reader = Files.newBufferedReader(path, StandardCharsets.UTF_8)) {
            properties.load(reader);
        } catch (NoSuchFileException e) {
            problems.add("there is no configuration file " + path + "; check the path");
        } catch (CharacterCodingException e) {
            problems.add("the configuration file " + path + " is not UTF-8 text");
        } catch (IOException | IllegalArgumentException e) {
            problems.add("the configuration file " + path + " cannot be read: " + e.getMessage());
        }
        for (String name : properties.stringPropertyNames()) {
            set(name, properties.getProperty(name, ""), ConfigSource.FILE, path + ": ");
        }
        return this;
    }

    /**
     * Loads the {@code BALSA_*} variables that match an option. Others are only warnings, since they may belong to
     * other programs.
     */
    public ConfigReader environment(Map<String, String> environment) {
        Map<String, String> names = new TreeMap<>();
        Stream.concat(keys.keySet().stream(), KafkaOption.ALL.keySet().stream())
                .forEach(key -> names.put(EnvironmentNames.of(key), key));
        for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
            String key = EnvironmentNames.listenerOverride(variable.getKey()).orElse(names.get(variable.getKey()));
            if (key != null) {
                set(key, variable.getValue(), ConfigSource.ENVIRONMENT, variable.getKey() + ": ");
            } else if (EnvironmentNames.mayBeOption(variable.getKey())) {
                warnings.add(variable.getKey() + " matches no option"
                        + Suggestion.closest(variable.getKey(), names.keySet())
                                .map(suggestion -> "; did you mean " + suggestion + "?")
                                .orElse(" and is ignored; `balsa server check-config` lists the options"));
            }
        }
        return this;
    }

    /** Applies command-line overrides. */
    public ConfigReader overrides(Map<String, String> overrides) {
        overrides.forEach((name, text) -> set(name, text, ConfigSource.OVERRIDE, ""));
        return this;
    }

    /** Returns non-fatal problems, such as misspelled environment variables. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** @throws ConfigException if any source was invalid */
    public BrokerConfig read() throws ConfigException {
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return values.build(catalog);
    }

    private void set(String name, String text, ConfigSource source, String errorPrefix) {
        ConfigKey<?> key = ListenerKeys.override(name).orElse(keys.get(name));
        KafkaOption unused = KafkaOption.of(name).orElse(null);
        if (key == null && unused != null) {
            try {
                values.setUnused(name, unused.check(text), source);
                if (!unused.definition().hasEffect()) {
                    warnings.add(name + ": " + unused.definition().doc());
                }
            } catch (IllegalArgumentException e) {
                problems.add(errorPrefix + name + ": " + e.getMessage());
            }
            return;
        }
        if (key == null && catalog.dynamic().containsKey(name)) {
            problems.add(errorPrefix + name + " can be set only at run time; remove it, and use `balsa config alter`");
            return;
        }
        if (key == null && name.startsWith(ListenerKeys.PREFIX)) {
            problems.add(errorPrefix + "unknown option '" + name + "'; the name of a listener can be followed by "
                    + String.join(", ", ListenerKeys.PER_LISTENER.keySet()));
            return;
        }
        if (key == null) {
            Optional<String> suggestion = Suggestion.closest(name, keys.keySet());
            problems.add(errorPrefix + "unknown option '" + name + "'"
                    + suggestion
                            .map(known -> "; did you mean " + known + "?")
                            .orElse("; remove it, or see the list of options"));
            return;
        }
        try {
            values.set(key, text.strip(), source);
        } catch (IllegalArgumentException e) {
            problems.add(errorPrefix + e.getMessage());
        }
    }
}
