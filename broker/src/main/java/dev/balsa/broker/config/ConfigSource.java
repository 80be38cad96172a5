package dev.balsa.broker.config;

/** The origin of a configuration value, in increasing precedence. */
public enum ConfigSource {
    DEFAULT,
    FILE,
    ENVIRONMENT,
    OVERRIDE
}
