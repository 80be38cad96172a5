package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/** A parsed broker configuration: a valid value and its source for every option. */
public final class BrokerConfig {
    /** @param text the unparsed value */
    private record Setting(Object value, String text, String canonical, ConfigSource source) {}

    private final OptionCatalog catalog;
    private final Map<String, Setting> settings;

    private BrokerConfig(OptionCatalog catalog, Map<String, Setting> settings) {
        this.catalog = catalog;
        this.settings = settings;
    }

    /** Collects values; later ones replace earlier ones. */
    static final class Builder {
        private final Map<String, Setting> settings = new TreeMap<>();

        /** @throws IllegalArgumentException if the text is not a valid value for the option */
        <T> void set(ConfigKey<T> key, String text, ConfigSource source) {
            Object value = Objects.requireNonNull(key.parse(text));
            settings.put(
                    key.name(),
                    new Setting(value, text, key.type().canonical(text).orElse(text), source));
        }

        void setUnused(String name, String value, ConfigSource source) {
            settings.put(name, new Setting(value, value, value, source));
        }

        BrokerConfig build(OptionCatalog catalog) {
            return new BrokerConfig(catalog, Map.copyOf(settings));
        }
    }

    /** Returns the options that this broker knows. */
    public OptionCatalog catalog() {
        return catalog;
    }

    // The cast is safe: the builder stores only values returned by the key's own parser.
    @SuppressWarnings("unchecked")
    public <T> T get(ConfigKey<T> key) {
        return (T) setting(key).value();
    }

    public String text(ConfigKey<?> key) {
        return setting(key).text();
    }

    public ConfigSource source(ConfigKey<?> key) {
        return setting(key).source();
    }

    /** Whether the file, the environment or the command line sets the option. */
    public boolean isSet(ConfigKey<?> key) {
        return source(key) != ConfigSource.DEFAULT;
    }

    /** Whether the option is set for this one listener. */
    public boolean isSetFor(String listener, ConfigKey<?> key) {
        return settings.containsKey(ListenerKeys.prefixed(listener, key));
    }

    /** Returns the configuration in which the options of one listener replace the general ones. */
    public BrokerConfig forListener(String name) {
        Map<String, Setting> merged = new TreeMap<>(settings);
        for (ConfigKey<?> key : ListenerKeys.PER_LISTENER.values()) {
            merged.put(key.name(), settings.getOrDefault(ListenerKeys.prefixed(name, key), setting(key)));
        }
        return new BrokerConfig(catalog, merged);
    }

    /** Returns the options that are set for single listeners, under their prefixed names. */
    public List<ConfigKey<?>> listenerOverrides() {
        return settings.keySet().stream()
                .sorted()
                .flatMap(name -> ListenerKeys.override(name).stream())
                .toList();
    }

    /** Returns the options that are set, with sizes in bytes. */
    public SortedMap<String, String> explicit() {
        SortedMap<String, String> explicit = new TreeMap<>();
        settings.forEach((name, setting) -> {
            if (setting.source() != ConfigSource.DEFAULT) {
                explicit.put(name, setting.canonical());
            }
        });
        return explicit;
    }

    /** Returns the defaults of topic and share group options that are set. */
    public SortedMap<String, String> topicDefaults() {
        SortedMap<String, String> defaults = explicit();
        defaults.keySet()
                .retainAll(catalog.defaults().stream().map(ConfigKey::name).toList());
        return defaults;
    }

    /** Returns {@code log.dirs}, or else {@code log.dir}; empty if neither is set. */
    public List<Path> dataDirectories() {
        List<String> names = new ArrayList<>(get(BrokerKeys.LOG_DIRS));
        String logDir = get(BrokerKeys.LOG_DIR);
        if (names.isEmpty() && !logDir.isEmpty()) {
            names.add(logDir);
        }
        return names.stream().filter(name -> !name.isEmpty()).map(Path::of).toList();
    }

    private Setting setting(ConfigKey<?> key) {
        Setting setting = settings.get(key.name());
        if (setting == null) {
            throw new IllegalArgumentException(key.name() + " is not a known option");
        }
        return setting;
    }
}
