package dev.balsa.broker.config;

/**
 * The definition of one configuration option.
 *
 * @param defaultText the unparsed default value
 * @param doc the description shown to operators
 */
public record ConfigKey<T>(String name, ConfigType<T> type, String defaultText, String doc) {
    /** Describes the valid values. */
    public String range() {
        return type.range();
    }

    /** Returns the environment variable that sets this option. */
    public String environmentName() {
        return EnvironmentNames.of(name);
    }

    T parse(String text) {
        return type.parser().parse(text);
    }
}
